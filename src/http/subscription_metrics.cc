// The metrics of subscriptions. Each broker counts the partitions that it leads.
#include "base/printable.h"
#include "http/metrics_page.h"

namespace kontiki::http {

void show_subscriptions(Page& page, const broker::Usage& usage) {
  using broker::QueueMetrics;
  if (usage.subscriptions.empty()) return;
  const auto show = [&](const char* name, const char* help, std::int64_t QueueMetrics::* field) {
    page.family(name, help, MetricType::Gauge);
    // Prometheus drops the whole page if one label is not UTF-8.
    for (const auto& [group, counted] : usage.subscriptions)
      page.series({{"subscription", printable(group)}}, static_cast<double>(counted.*field));
  };
  show("kontiki_subscription_ready_events",
       "Events that wait for a worker, in the partitions that this broker leads.", &QueueMetrics::ready);
  show("kontiki_subscription_locked_events",
       "Events that workers hold, in the partitions that this broker leads.", &QueueMetrics::locked);
  show("kontiki_subscription_waiting_events",
       "Events that are between two tries or behind their key, in the partitions that this broker leads.",
       &QueueMetrics::waiting);
  show("kontiki_subscription_retrying_events",
       "Waiting events that are between two tries, in the partitions that this broker leads.",
       &QueueMetrics::retrying);
  show("kontiki_subscription_dead_events",
       "Dead letters that nobody has handled, in the partitions that this broker leads.",
       &QueueMetrics::dead);
  page.family("kontiki_subscription_tries_total",
              "Tries of events that have ended while this broker led, by result.", MetricType::Counter);
  for (const auto& [group, counted] : usage.subscriptions) {
    page.series({{"subscription", printable(group)}, {"result", "succeeded"}},
                static_cast<double>(counted.succeeded));
    page.series({{"subscription", printable(group)}, {"result", "failed"}},
                static_cast<double>(counted.failed));
  }
}

}  // namespace kontiki::http

// The metrics of this broker's puller. Each broker counts the partitions that it leads.
#include "base/printable.h"
#include "http/metrics_page.h"

namespace kontiki::http {

void show_mirrors(Page& page, const broker::MirrorsProgress& mirrors) {
  if (mirrors.empty()) return;
  page.family("kontiki_mirror_state",
              "1 for the state of a topic. Without a topic, it is that of the whole mirror.",
              MetricType::Gauge);
  for (const auto& mirror : mirrors) {
    if (!mirror.state.empty()) page.series({{"mirror", mirror.name}, {"state", mirror.state}}, 1);
    for (const auto& topic : mirror.topics)
      page.series({{"mirror", mirror.name},
                   {"topic", printable(topic.name)},
                   {"state", topic.state.empty() ? "copying" : topic.state}},
                  1);
  }
  page.family("kontiki_mirror_copied_bytes_total",
              "Bytes of the source's batches that this broker has copied.", MetricType::Counter);
  for (const auto& mirror : mirrors)
    page.series({{"mirror", mirror.name}}, static_cast<double>(mirror.copied_bytes));

  using Topic = decltype(mirrors.front().topics)::value_type;
  const auto show = [&](const char* name, const char* help, MetricType type, std::int64_t Topic::* field,
                        double unit) {
    page.family(name, help, type);
    for (const auto& mirror : mirrors)
      for (const Topic& topic : mirror.topics)
        // A gauge is unknown until the source has answered for a partition.
        // In a trouble, a lag of 0 is only that of the last contact.
        if (topic.*field >= (field == &Topic::lag && !topic.state.empty() ? 1 : 0) &&
            (type == MetricType::Counter || topic.partitions > 0))
          page.series({{"mirror", mirror.name}, {"topic", printable(topic.name)}},
                      static_cast<double>(topic.*field) / unit);
  };
  show("kontiki_mirror_lag_messages", "Offsets that the source had at the last contact, and the copy lacks.",
       MetricType::Gauge, &Topic::lag, 1);
  show("kontiki_mirror_lag_seconds", "The copy has all that the source had so long ago.", MetricType::Gauge,
       &Topic::lag_ms, 1000);
  show("kontiki_mirror_last_contact_seconds", "Time since the source has answered for each partition.",
       MetricType::Gauge, &Topic::contact_ms, 1000);
  show("kontiki_mirror_lost_offsets_total", "Offsets that the source deleted before they were copied.",
       MetricType::Counter, &Topic::lost_offsets, 1);
}

}  // namespace kontiki::http

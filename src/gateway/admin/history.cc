#include "gateway/admin/history.h"

#include "broker/broker.h"
#include "broker/usage_report.h"

#include <algorithm>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kHistoryUs = 60 * kMinuteUs;

// Goes from shard to shard. Broker::collect() would look at every replica, and an idle broker should stay idle.
void add_counters(broker::ShardContext& at, History::Counters sum, Setter<History::Counters> set) {
  const broker::Metrics& metrics = at.metrics();
  sum.messages_in += metrics.produce_messages;
  sum.bytes_in += metrics.produce_bytes;
  sum.bytes_out += metrics.fetch_bytes;
  sum.succeeded += metrics.share.tries_succeeded;
  sum.failed += metrics.share.tries_failed;
  if (const auto api = metrics.apis.find(static_cast<std::int16_t>(kafka::ApiKey::kProduce));
      api != metrics.apis.end())
    sum.produce_times.add(api->second.latency);
  if (at.number() + 1 == at.shard_count()) return set(sum);
  at.post_to_shard(at.number() + 1,
                   [sum, set = std::move(set)](broker::ShardContext& next) { add_counters(next, sum, set); });
}

json::value milliseconds_json(std::int64_t us) {
  return us < 0 ? json::value(nullptr) : json::value(static_cast<double>(us) / kMillisecondUs);
}

}  // namespace

std::int64_t percentile_us(const Histogram& before, const Histogram& now, double share) {
  if (now.count <= before.count) return -1;
  double rank = share * static_cast<double>(now.count - before.count);
  for (std::size_t i = 0; i < Histogram::kBoundsUs.size(); ++i) {
    const auto count = static_cast<double>(now.buckets[i] - before.buckets[i]);
    const std::int64_t low_us = i == 0 ? 0 : Histogram::kBoundsUs[i - 1];
    if (rank <= count)
      return low_us +
             static_cast<std::int64_t>(static_cast<double>(Histogram::kBoundsUs[i] - low_us) * rank / count);
    rank -= count;
  }
  return Histogram::kBoundsUs.back();
}

void History::begin(broker::Broker& broker) {
  queues_.open(broker.disk(), broker.options().data_dir);
  load_sampler_ = sample_load();
  minute_sampler_ = sample_minutes();
  services_.questions.serve("", [this](json::value question) { return report(std::move(question)); });
  services_.questions.serve("queue", [this](const json::value& question) { return report_queue(question); });
}

Task<json::object> History::report_queue(const json::value& question) {
  std::string unknown;
  const JsonFields fields(question, unknown);
  const auto* span = std::ranges::find(kHistorySpans, fields.text("span"), &HistorySpan::name);
  return queues_.report(std::string(fields.text("queue")),
                        span == kHistorySpans.end() ? kHistorySpans[0] : *span);
}

Task<json::object> History::report(json::value question) const {
  co_return answer(question);
}

Task<History::Counters> History::read_counters() {
  return services_.broker.ask<Counters>([](broker::Broker& broker, Setter<Counters> set) {
    Counters sum;
    if (const auto space = broker.disk().space(broker.options().data_dir)) {
      sum.disk_total_bytes = space->total_bytes;
      sum.disk_free_bytes = space->usable_bytes;
    }
    add_counters(broker.shard(0), sum, std::move(set));
  });
}

// Brokers sample at the same moments of the wall clock, so that their samples can be added.
Task<bool> History::until_next(std::int64_t period_us) const {
  const std::int64_t into_us = services_.loop.clock.wall_ms() * kMillisecondUs % period_us;
  return services_.loop.pause(period_us - into_us + (into_us > period_us * 9 / 10 ? period_us : 0));
}

std::int64_t History::nearest_ms(std::int64_t period_us) const {
  const std::int64_t period_ms = period_us / kMillisecondUs;
  return (services_.loop.clock.wall_ms() + period_ms / 2) / period_ms * period_ms;
}

Task<> History::sample_load() {
  const Loop& loop = services_.loop;
  counters_ = co_await read_counters();
  while (true) {
    const std::int64_t since_us = loop.now_us();
    co_await until_next(kSampleUs);
    Counters now = co_await read_counters();
    const auto per_second = [&](std::uint64_t Counters::* counter) {
      const auto spent_us = static_cast<std::uint64_t>(loop.now_us() - since_us);
      return ((now.*counter - counters_.*counter) * kSecondUs + spent_us / 2) / spent_us;
    };
    samples_.push_back({nearest_ms(kSampleUs), per_second(&Counters::messages_in),
                        per_second(&Counters::bytes_in), per_second(&Counters::bytes_out),
                        percentile_us(counters_.produce_times, now.produce_times, 0.5),
                        percentile_us(counters_.produce_times, now.produce_times, 0.99),
                        now.succeeded - counters_.succeeded, now.failed - counters_.failed});
    if (std::ssize(samples_) > kHistoryUs / kSampleUs) samples_.pop_front();
    counters_ = now;
    if (samples_.back().succeeded + samples_.back().failed > 0) {
      const Task<> saving = queues_.save_tries(samples_.back().time_ms);
      co_await saving;
    }
  }
}

Task<broker::Usage> History::read_usage() {
  return services_.broker.ask<broker::Usage>([](broker::Broker& broker, Setter<broker::Usage> set) {
    if (!broker.ready()) return set({});
    broker::report_usage(broker.shard(0), std::move(set));
  });
}

Task<> History::sample_minutes() {
  co_await queues_.note_first_queues();
  while (true) {
    co_await until_next(kMinuteUs);
    const broker::Usage usage = co_await read_usage();
    Minute minute;
    minute.time_ms = nearest_ms(kMinuteUs);
    for (const broker::GroupLag& one : usage.lags) {
      if (one.messages < 0) continue;
      Lag& lag = minute.lags[one.group];
      lag = {std::max<std::int64_t>(lag.messages, 0) + one.messages, std::max(lag.age_ms, one.age_ms)};
    }
    co_await queues_.end_minute(minute.time_ms, usage.queues);
    minutes_.push_back(std::move(minute));
    if (std::ssize(minutes_) > kHistoryUs / kMinuteUs) minutes_.pop_front();
  }
}

json::object History::answer(const json::value& question) const {
  std::string unknown;  // a newer broker may ask for more, and gets what this one has
  const JsonFields fields(question, unknown);
  json::array all;
  if (fields.has("group")) {
    for (const Minute& minute : minutes_)
      if (const auto lag = minute.lags.find(std::string(fields.text("group"))); lag != minute.lags.end())
        all.push_back(json::object{{"time_ms", minute.time_ms},
                                   {"lag_messages", lag->second.messages},
                                   {"lag_ms", number_json(lag->second.age_ms)}});
    return {{"lags", std::move(all)}};
  }
  const std::int64_t since_ms = fields.number("since_ms", 0, INT64_MAX);
  for (const Sample& sample : samples_)
    if (sample.time_ms > since_ms)
      all.push_back(json::object{{"time_ms", sample.time_ms},
                                 {"messages_in", sample.messages_in},
                                 {"bytes_in", sample.bytes_in},
                                 {"bytes_out", sample.bytes_out},
                                 {"succeeded", sample.succeeded},
                                 {"failed", sample.failed},
                                 {"produce_p50_ms", milliseconds_json(sample.produce_p50_us)},
                                 {"produce_p99_ms", milliseconds_json(sample.produce_p99_us)}});
  json::object report{{"version", services_.options.version}, {"samples", std::move(all)}};
  if (counters_.disk_total_bytes) {
    report["disk_total_bytes"] = *counters_.disk_total_bytes;
    report["disk_free_bytes"] = counters_.disk_free_bytes;
  }
  return report;
}

Task<std::optional<json::object>> History::ask(std::int32_t node, json::object question) {
  return services_.questions.ask(node, std::move(question));
}

}  // namespace kontiki::gateway

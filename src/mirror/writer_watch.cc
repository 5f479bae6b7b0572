#include "mirror/writer_watch.h"

#include "base/check.h"
#include "kafka_client/jobs/schedules.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::mirror {

Task<> WriterWatch::begin() {
  asked_us_ = work_.loop.now_us();
  ends_ = co_await kafka_client::offsets_at(work_.source.client(), partitions_, kafka_client::kEnd,
                                            kafka_client::Isolation::kUncommitted);
  answered_us_ = work_.loop.now_us();
}

// The most jobs that the source's schedules have made since begin(). Schedules go on here, so they are no forgotten producers.
Task<Offsets> WriterWatch::scheduled_jobs() {
  constexpr std::int64_t kCronStepMs = 60'000;
  Client& source = work_.source.client();
  Offsets jobs;
  if (!co_await source.is_kontiki()) co_return jobs;
  const std::string all;
  std::vector<kafka_client::Schedule> schedules = co_await kafka_client::list_schedules(source, all);
  co_await kafka_client::add_schedule_times(source, schedules);
  const std::int64_t watched_ms = (work_.loop.now_us() - asked_us_ + kSecondUs) / kMillisecondUs;
  for (const kafka_client::Schedule& one : schedules)
    if (one.last_ms >= work_.loop.clock.wall_ms() - watched_ms)
      jobs[{one.queue, one.partition}] += 1 + watched_ms / (one.every_ms > 0 ? one.every_ms : kCronStepMs);
  co_return jobs;
}

Task<> WriterWatch::judge(Checklist& into) {
  CHECK(answered_us_ >= 0, "the ends are read twice");
  if (partitions_.empty()) co_return;
  co_await work_.loop.pause(std::max<std::int64_t>(0, answered_us_ + kSecondUs - work_.loop.now_us()));
  const Offsets later = co_await kafka_client::offsets_at(
      work_.source.client(), partitions_, kafka_client::kEnd, kafka_client::Isolation::kUncommitted);
  if (later == ends_) co_return;
  Offsets scheduled = co_await scheduled_jobs();
  std::map<std::string, std::int64_t> grown;
  for (const auto& [at, end] : later)
    if (const std::int64_t more = end - kafka_client::offset_in(ends_, at); more > scheduled[at])
      grown[at.topic] += more;
  for (const auto& [topic, offsets] : grown)
    into.blocks(
        "producer", topic,
        fmt::format(
            "The topic '{}' is still written to at the source: it grew by {} in {} s. Stop its producers.",
            topic, offsets, (work_.loop.now_us() - asked_us_) / kSecondUs));
}

}  // namespace kontiki::mirror

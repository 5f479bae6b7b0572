#include "mirror/source_ends.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::int64_t kMarkersUs = 2 * kSecondUs;  // they follow the end of a transaction
constexpr std::int64_t kStallUs = 30 * kSecondUs;
constexpr std::int64_t kStartsUs = 3 * kSecondUs;
constexpr std::int64_t kPollUs = 50 * kMillisecondUs;

std::vector<TopicPartition> keys_of(const Offsets& offsets) {
  std::vector<TopicPartition> keys;
  for (const auto& [at, offset] : offsets) keys.push_back(at);
  return keys;
}

// Removes the partitions whose offset has reached the wanted one.
void drop_reached(Offsets& wanted, const Offsets& now) {
  std::erase_if(wanted,
                [&now](const auto& one) { return kafka_client::offset_in(now, one.first) >= one.second; });
}

// Returns the partitions that are still behind when none has moved for `patience_us`, or at `until_us`.
Task<Offsets> await_copies(Work& work, Offsets behind, std::int64_t time_ms, std::int64_t patience_us,
                           std::int64_t until_us = INT64_MAX) {
  Offsets reached;
  for (std::int64_t moved_us = work.loop.now_us(); !behind.empty();) {
    const std::int64_t asked_us = work.loop.now_us();
    const std::vector<TopicPartition> asked = keys_of(behind);
    const Offsets now = co_await kafka_client::known_offsets_at(work.home.client(), asked, time_ms);
    for (const auto& [at, offset] : now)
      if (std::exchange(reached[at], offset) < offset) moved_us = asked_us;
    drop_reached(behind, now);
    if (behind.empty() || asked_us - moved_us >= patience_us || asked_us >= until_us) break;
    co_await work.loop.pause(std::clamp(4 * (work.loop.now_us() - asked_us), kPollUs, kSecondUs));
  }
  co_return behind;
}

}  // namespace

Task<> await_decisions(Work& work, Offsets open) {
  for (const std::int64_t since_us = work.loop.now_us(); !open.empty();) {
    const std::vector<TopicPartition> asked = keys_of(open);
    const Offsets decided =
        co_await kafka_client::offsets_at(work.source.client(), asked, kafka_client::kEnd);
    drop_reached(open, decided);
    if (open.empty()) break;
    if (work.loop.now_us() - since_us >= kMarkersUs)
      co_await refuse(
          Code::kConflict,
          fmt::format("The source has an open transaction in partition {} of the topic '{}'. End it, or "
                      "stop its producer and wait for its timeout.",
                      open.begin()->first.partition, open.begin()->first.topic));
    co_await work.loop.pause(kPollUs);
  }
}

Task<bool> reach_soon(Work& work, Offsets ends) {
  constexpr std::int64_t kRestingUs = 2 * kSecondUs;
  constexpr std::int64_t kMovingUs = 10 * kSecondUs;
  const Task<Offsets> copying =
      await_copies(work, std::move(ends), kafka_client::kEnd, kRestingUs, work.loop.now_us() + kMovingUs);
  const Offsets behind = co_await copying;
  co_return behind.empty();
}

Task<> reach_source_ends(Work& work, const FollowedTopics& topics) {
  const std::vector<TopicPartition> partitions = partitions_in(topics);
  if (partitions.empty()) co_return;
  Client& source = work.source.client();
  const Offsets had =
      co_await kafka_client::known_offsets_at(work.home.client(), partitions, kafka_client::kEnd);
  const Offsets starts = co_await kafka_client::offsets_at(source, partitions, kafka_client::kBeginning);
  const Offsets ends = co_await kafka_client::offsets_at(source, partitions, kafka_client::kEnd,
                                                         kafka_client::Isolation::kUncommitted);
  for (const auto& one : ends)
    if (kafka_client::offset_in(had, one.first) > one.second)
      co_await refuse(
          Code::kConflict,
          fmt::format("Partition {} of the topic '{}' ends at offset {} at the source, and at {} in the "
                      "copy. The source was cut back.",
                      one.first.partition, one.first.topic, one.second, had.at(one.first)));
  const Task<> deciding = await_decisions(work, ends);
  co_await deciding;
  const Task<Offsets> copying = await_copies(work, ends, kafka_client::kEnd, kStallUs);
  const Offsets behind = co_await copying;
  if (!behind.empty())
    co_await refuse(
        Code::kConflict,
        fmt::format("Partition {} of the topic '{}' does not reach offset {}, and no record has arrived for "
                    "{} s. `kontiki mirror status` says why.",
                    behind.begin()->first.partition, behind.begin()->first.topic, behind.begin()->second,
                    kStallUs / kSecondUs));
  // A start that stays behind only keeps more records.
  const Task<Offsets> trimming = await_copies(work, starts, kafka_client::kBeginning, kStartsUs);
  co_await trimming;
}

}  // namespace kontiki::mirror

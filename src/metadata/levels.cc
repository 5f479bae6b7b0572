#include "metadata/levels.h"

#include "base/check.h"

#include <fmt/format.h>

#include <array>

namespace kontiki::metadata {

namespace {

// By level. A test compares it with the table in docs/run/upgrading.md.
constexpr auto kFeaturesOfLevels = std::to_array<std::string_view>({
    "topics, consumer groups, transactions, users, access rules",
    "share groups, dead letters, delays, stored broker settings",
    "listing and cancelling delayed messages, redriving and dropping dead letters",
    "share groups that hold whole topics, key.partitioner, console logins that count at every broker",
    "queues and their settings, takes without a session, access keys, dead letters by reason or offset",
    "topic ids in requests, transactions 2, groups that change protocol, rules for groups of users, quotas, "
    "the list of clients, reading from followers",
    "reserved transactions in a coordinator's log",
    "one commit less for transactions that follow each other at once, "
    "more settings of topics and queues, SQS's policies, tags that change at once, the output of workers in dead letters, "
    "queue.partitioners, waiting jobs that stand on disk and keep no finished ones there, "
    "healing and balancing, repairs of single entries, seeds that are only addresses, leadership that avoids slow and cut links, "
    "salvage of the write-ahead log, changes that all brokers confirm",
    "limits and fairness of queues, jobs by id, schedules, mirrors",
    "replicas that notice the loss of flushed data, counts without the gap of a recovery, "
    "adds that can be repeated, queue.unique.until, rates of any period, changes of many jobs, names of workers, "
    "schedules that are run, skipped or replaced, checked promotions by topic, schemas, queues that use all shards",
    "ids that are skipped after a start from old copies, mirrors that keep lost schemas, "
    "deleted keys that stay deleted, adds that can be repeated after added partitions, "
    "ends of jobs that survive a restart, results, progress, priorities",
    "tiered topics, compacted topics that keep no empty batches, compression.type, more broker defaults for topics, "
    "publishing events, cancelling all ready jobs, waits for jobs, stored tries of jobs, batches",
    "one earliest offset for all replicas, unused offsets that go with their messages, settings that brokers compare, "
    "results in the order of the first adds, flows that begin anew, share groups that cannot be deleted while workers take",
    "takes and locks that describe their worker by fields",
});
static_assert(kFeaturesOfLevels.size() == kLevelMax + 1, "each level says what it brings");

}  // namespace

std::string_view features_of_level(std::uint32_t level) {
  CHECK(level <= kLevelMax);
  return kFeaturesOfLevels[level];
}

std::string level_refusal(std::string_view what_needs, std::uint32_t level) {
  return fmt::format("{} feature level {}; `kontiki cluster health` names the brokers that hold it back",
                     what_needs, level);
}

std::string describe_holders(std::span<const LevelHolder> holders) {
  std::string text;
  for (const auto& [broker, offered] : holders) {
    if (!text.empty()) text += ", ";
    text += offered ? fmt::format("broker {} offers only level {}", broker.value, *offered)
                    : fmt::format("broker {} does not answer", broker.value);
  }
  return text;
}

}  // namespace kontiki::metadata

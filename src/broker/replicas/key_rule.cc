#include "broker/replicas/key_rule.h"

#include "base/log.h"
#include "broker/shard/shard_context.h"
#include "metadata/queues.h"
#include "metadata/settings/key_partitioner.h"

#include <algorithm>
#include <string>
#include <utility>

namespace kontiki::broker {

void learn_key_rule(ShardContext& shard, metadata::SetTopicConfigs change, bool is_guess,
                    std::move_only_function<void()> done) {
  constexpr std::int64_t kChangeTimeoutUs = 5'000'000;
  const std::string learned = fmt::format("{}={}", metadata::kQueuePartitioners,
                                          change.set[std::string(metadata::kQueuePartitioners)]);
  const std::string queue = shard.cluster().topic(change.id)->name;
  const std::string_view kind =
      metadata::is_queue(shard.cluster().topic(change.id)->configs) ? "ordered queue" : "topic";
  auto submitted = [kind, queue, learned, is_guess,
                    done = std::move(done)](const SubmitResult& result) mutable {
    const bool applies = result && result->error == metadata::Error::kNone;
    if (applies && is_guess)
      log(LogLevel::kWarning,
          "The {} {} has guessed {}, because its first keys were moved from a topic that does not "
          "show the rule of its producers. If they have another rule, set {} and {} to it when all work is "
          "finished.",
          kind, queue, learned, metadata::kQueuePartitioners, metadata::kKeyPartitioner);
    else if (applies)
      log(LogLevel::kInfo,
          "The {} {} has learned {} from its first jobs, and refuses keys in other partitions.", kind, queue,
          learned);
    done();
  };
  shard.submit(std::move(change), kChangeTimeoutUs, std::move(submitted));
}

bool KeyRuleOfMoves::settle(ShardContext& shard, intake::KeyPlaces places,
                            std::span<const intake::KeyAtSource> keys) {
  constexpr std::int64_t kPauseUs = 500'000;
  if (std::ranges::all_of(keys, [&](const auto& one) { return places.all_agree_on(as_bytes(one.key)); })) {
    guess_us_ = 0;
    return true;
  }
  const std::int64_t now_us = shard.clock().monotonic_us();
  const bool is_guess = !places.follow(keys);
  // The keys of the source's other partitions may show the rule.
  if (is_guess && guess_us_ == 0 && keys.front().topic->partitions.size() > 1) guess_us_ = now_us + kPauseUs;
  if (now_us < ask_again_us_ || (is_guess && now_us < guess_us_)) return false;
  ask_again_us_ = now_us + kPauseUs;
  for (const intake::KeyAtSource& one : keys)
    places.narrow(as_bytes(one.key), places.partition_of(as_bytes(one.key)));
  if (auto change = places.change()) learn_key_rule(shard, std::move(*change), is_guess, [] {});
  return false;
}

}  // namespace kontiki::broker

#include "broker/queue/hold_requests.h"

#include "base/log.h"
#include "broker/shard/shard_context.h"

namespace kontiki::broker {
namespace {

constexpr std::int64_t kHoldTimeoutUs = 1'000'000;
constexpr std::int64_t kHoldFailedPauseUs = 100'000;  // a fetch that waits asks again at once

}  // namespace

metadata::CommandBody empty_command() {
  return metadata::SetGroupConfigs{"none", {}, {}};
}

bool HoldRequests::can_store(const std::string& group, const TopicId& topic) const {
  return shard_.cluster().check(metadata::HoldTopic{group, topic}) == metadata::Error::kNone;
}

void HoldRequests::ask(const std::string& group, const TopicId& topic, Done done) {
  const auto [at, is_new] = open_.try_emplace({group, topic});
  if (done) at->second.push_back(std::move(done));
  if (!is_new) return;
  const metadata::HoldTopic hold{group, topic, shard_.clock().wall_ms()};
  const metadata::Error refusal = shard_.cluster().check(hold);
  if (refusal == metadata::Error::kLimit)
    log(LogLevel::kWarning,
        "The cluster cannot remember further topics of share groups. A new group begins in each partition with "
        "its first fetch there. Delete share groups that are no longer used.");
  const bool stores = refusal == metadata::Error::kNone;
  shard_.submit(stores ? hold : empty_command(), kHoldTimeoutUs,
                [this, key = at->first, stores](const SubmitResult& result) {
                  if (!result)
                    return void(shard_.deadlines().after(kHoldFailedPauseUs,
                                                         [this, key] { finish(key, Outcome::kFailed); }));
                  const bool is_held = stores && result->error == metadata::Error::kNone;
                  // The metadata's log may be applying.
                  shard_.executor().post(
                      [this, key, is_held] { finish(key, is_held ? Outcome::kHeld : Outcome::kNotStored); });
                });
}

void HoldRequests::finish(const Key& key, Outcome outcome) {
  auto ended = open_.extract(key);
  if (shard_.is_stopped()) return;
  for (Done& done : ended.mapped()) done(outcome);
}

}  // namespace kontiki::broker

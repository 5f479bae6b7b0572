#include "broker/cluster/level_call.h"

#include "base/check.h"
#include "metadata/levels.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

[[noreturn]] void refuse_older_peer(NodeId broker, std::uint32_t offered) {
  fatal(
      Reason::kDataMismatch,
      fmt::format(
          "Broker {} offers only feature level {}, and this version cannot run beside a broker below level {}. "
          "Either stop all brokers, and then start each with this version. Or upgrade each broker to {} first, "
          "without --feature-level, which needs no downtime. This broker has served nothing, and its old "
          "version still opens its data folder.",
          broker.value, offered, metadata::kLevelMin, metadata::kReleaseBefore));
}

}  // namespace

void serve(ShardContext& at, LevelCall, CallDone<LevelCall> done) {
  done(at.options().known_level);
}

void ask_level(ShardContext& first, NodeId broker,
               std::move_only_function<void(std::optional<std::uint32_t>)> done) {
  auto answered = [&first, broker, done = std::move(done)](const CallResult<LevelCall>& answer) mutable {
    if (!answer && answer.error() == CallStatus::kNoAnswer) return done(std::nullopt);
    // The first release does not understand the call.
    const std::uint32_t offered = answer.value_or(0);
    const std::uint32_t needed = std::min(metadata::kLevelMin, first.options().known_level);
    if (offered < needed && first.cluster().level() < needed) refuse_older_peer(broker, offered);
    done(offered);
  };
  ask_broker(first, broker, LevelCall{}, std::move(answered));
}

void check_level_of_leader(ShardContext& first, NodeId leader,
                           std::move_only_function<void(bool has_answered)> done) {
  if (first.cluster().level() >= metadata::kLevelMin) return done(true);
  ask_level(first, leader, [done = std::move(done)](std::optional<std::uint32_t> offered) mutable {
    done(offered.has_value());
  });
}

}  // namespace kontiki::broker

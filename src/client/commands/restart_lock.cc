#include "client/commands/restart_lock.h"

#include "env/network.h"
#include "kafka/messages/heartbeat.h"
#include "kafka/messages/join_group.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/sync_group.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <random>
#include <utility>

namespace kontiki::client {
namespace {

using kafka::ErrorCode;

constexpr std::int32_t kLockSessionMs = 45'000;  // the default of Kafka's clients, which every cluster allows
constexpr std::int32_t kLockRebalanceMs = 10'000;
constexpr int kLockJoinSeconds = 60;  // the coordinator first waits for group.initial.rebalance.delay.ms
constexpr std::chrono::seconds kLockRenewal{3};

template <class Response>
Answered lock_error_of(const std::optional<Response>& answer) {
  return answer ? Answered(answer->error_code) : std::nullopt;
}

}  // namespace

RestartLock::RestartLock(Routes& routes, std::int32_t broker)
    : routes_(routes), name_(fmt::format("broker-{}-{:08x}", broker, std::random_device()())) {}

Outcome<void> RestartLock::at_coordinator(const char* verb, const Routes::BrokerAttempt& attempt) {
  return routes_.at_coordinator(CoordinatorOf::kGroup, kGroup, fmt::format("{} the lock for restarts", verb),
                                attempt);
}

Outcome<RestartLock::Attempt> RestartLock::try_take() {
  // With an instance id, a repeated request replaces the member of a request whose answer was lost.
  kafka::JoinGroupRequest join;
  join.group_id = kGroup;
  join.session_timeout_ms = kLockSessionMs;
  join.rebalance_timeout_ms = kLockRebalanceMs;
  join.group_instance_id = name_;
  join.protocol_type = "lock";
  join.protocols.push_back({name_, {}});
  Attempt result = Attempt::kTaken;
  const auto asked = at_coordinator("take", [&](const BrokerInfo& coordinator) -> Answered {
    const auto address = env::parse_address(coordinator.address).value_or(env::Address{});
    const auto joined = raw_call(address, join, 5, kLockJoinSeconds);
    if (lock_error_of(joined) == ErrorCode::kInconsistentGroupProtocol) {
      result = Attempt::kBusy;
      return ErrorCode::kNone;
    }
    if (lock_error_of(joined) != ErrorCode::kNone) return lock_error_of(joined);
    kafka::SyncGroupRequest sync;
    sync.group_id = kGroup;
    sync.generation_id = generation_ = joined->generation_id;
    sync.member_id = member_id_ = joined->member_id;
    sync.group_instance_id = name_;
    return lock_error_of(routes_.to(coordinator).call(sync, 3));
  });
  renewed_ = SteadyClock::now();
  if (!asked || result == Attempt::kBusy) member_id_.clear();
  if (asked) return result;
  // Routes reports a refusal of FindCoordinator only by its name.
  if (asked.error().message.contains(kafka::to_string(ErrorCode::kGroupAuthorizationFailed)))
    return Attempt::kForbidden;
  return unexpected(asked.error());
}

Outcome<void> RestartLock::confirm() {
  if (member_id_.empty()) return {};
  renewed_ = SteadyClock::now();
  const kafka::HeartbeatRequest request{kGroup, generation_, member_id_, name_};
  bool is_lost = false;
  const auto confirmed = at_coordinator("renew", [&](const BrokerInfo& coordinator) {
    const Answered error = lock_error_of(routes_.to(coordinator).call(request, 3));
    is_lost = error == ErrorCode::kUnknownMemberId;
    return error;
  });
  if (!is_lost) return confirmed;
  return failed(ExitCode::kDegraded, "the lock for restarts has expired; run the command again");
}

void RestartLock::keep() {
  // After a failure the next call tries again.
  if (SteadyClock::now() - renewed_ >= kLockRenewal) static_cast<void>(confirm());
}

Outcome<void> RestartLock::release() {
  if (member_id_.empty()) return {};
  const kafka::LeaveGroupRequest request{kGroup, "", {{std::exchange(member_id_, {}), name_, std::nullopt}}};
  return at_coordinator("release", [&](const BrokerInfo& coordinator) {
    return lock_error_of(routes_.to(coordinator).call(request, 3));
  });
}

}  // namespace kontiki::client

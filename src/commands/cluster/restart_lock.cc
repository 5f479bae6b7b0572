#include "commands/cluster/restart_lock.h"

#include "kafka/messages/heartbeat.h"
#include "kafka/messages/join_group.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/sync_group.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <random>
#include <utility>

namespace kontiki::commands {
namespace {

using kafka::ErrorCode;

constexpr std::int32_t kLockSessionMs = 45'000;  // the default of Kafka's clients, which every cluster allows
constexpr std::int32_t kLockRebalanceMs = 10'000;
constexpr kafka_client::Wait kLockJoin(
    55'000);  // the coordinator first waits for group.initial.rebalance.delay.ms
constexpr std::chrono::seconds kLockRenewal{3};

}  // namespace

RestartLock::RestartLock(Session& session, std::int32_t broker)
    : session_(session), name_(fmt::format("broker-{}-{:08x}", broker, std::random_device()())) {}

// With an instance id, a repeated request replaces the member of a request whose answer was lost.
coro::Task<> RestartLock::join() {
  kafka::JoinGroupRequest request;
  request.group_id = kGroup;
  request.session_timeout_ms = kLockSessionMs;
  request.rebalance_timeout_ms = kLockRebalanceMs;
  request.group_instance_id = name_;
  request.protocol_type = "lock";
  request.protocols.push_back({name_, {}});
  kafka_client::Client& client = session_.client();
  const std::int32_t coordinator = co_await client.coordinator_of(request.group_id);
  const auto joined = co_await client.call(coordinator, request, kLockJoin);
  co_await coro::check(joined.error_code, "join the group");
  kafka::SyncGroupRequest sync;
  sync.group_id = kGroup;
  sync.generation_id = generation_ = joined.generation_id;
  sync.member_id = joined.member_id;
  sync.group_instance_id = name_;
  const auto synced = co_await client.call(coordinator, sync);
  co_await coro::check(synced.error_code, "join the group");
  member_id_ = joined.member_id;
}

Outcome<RestartLock::Attempt> RestartLock::try_take() {
  constexpr const char* kWhat = "take the lock for restarts";
  auto step = [this] { return join(); };
  const auto joined = session_.wait(session_.client().insist(step));
  renewed_ = SteadyClock::now();
  if (joined) return Attempt::kTaken;
  if (joined.error().error == ErrorCode::kInconsistentGroupProtocol) return Attempt::kBusy;
  if (joined.error().error == ErrorCode::kGroupAuthorizationFailed) return Attempt::kForbidden;
  return unexpected(session_.failure(joined.error(), kWhat));
}

Outcome<void> RestartLock::confirm() {
  constexpr const char* kWhat = "renew the lock for restarts";
  if (member_id_.empty()) return {};
  renewed_ = SteadyClock::now();
  const kafka::HeartbeatRequest request{kGroup, generation_, member_id_, name_};
  const auto confirmed = session_.wait(session_.client().ask_coordinator(kGroup, request, kWhat), kWhat);
  if (confirmed) return {};
  if (confirmed.error().error != ErrorCode::kUnknownMemberId)
    return unexpected(session_.failure(confirmed.error(), kWhat));
  return failed(ExitCode::kDegraded, "the lock for restarts has expired; run the command again");
}

void RestartLock::keep() {
  // After a failure the next call tries again.
  if (SteadyClock::now() - renewed_ >= kLockRenewal) static_cast<void>(confirm());
}

Outcome<void> RestartLock::release() {
  if (member_id_.empty()) return {};
  const kafka::LeaveGroupRequest request{kGroup, "", {{std::exchange(member_id_, {}), name_, std::nullopt}}};
  constexpr const char* kWhat = "release the lock for restarts";
  const auto left = session_.run(session_.client().ask_coordinator(kGroup, request, kWhat), kWhat);
  if (!left) return unexpected(left.error());
  return {};
}

}  // namespace kontiki::commands

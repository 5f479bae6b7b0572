#include "client/records/share_consumer.h"

#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_group_heartbeat.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <random>
#include <thread>
#include <utility>

namespace kontiki::client {
namespace {

using kafka::ErrorCode;

constexpr std::int16_t kShareVersion = 2;    // has renewals and a strict limit of records
constexpr std::int32_t kShareRoundMs = 150;  // an idle member asks every leader once in this time
constexpr std::chrono::milliseconds kShareRetryPause{100};

std::string new_member_id() {
  std::random_device device;
  Prng prng(std::uint64_t{device()} << 32 | device());
  return Uuid::random(prng).text();
}

}  // namespace

int Acquired::delivery_count(std::int64_t offset) const {
  for (const auto& range : ranges)
    if (range.first_offset <= offset && offset <= range.last_offset) return range.delivery_count;
  return 0;
}

void ShareConsumer::Session::advance(bool is_alive) {
  epoch = is_alive ? epoch % std::numeric_limits<std::int32_t>::max() + 1 : 0;
  if (!is_alive) known.clear();
}

ShareConsumer::ShareConsumer(Routes& routes, std::string group, std::string topic)
    : routes_(routes), group_(std::move(group)), topic_(std::move(topic)), member_id_(new_member_id()) {}

// The answers do not matter: sessions and members also expire.
ShareConsumer::~ShareConsumer() {
  constexpr std::int32_t kFinalEpoch = -1;
  for (const auto& [id, session] : sessions_)
    if (session.epoch > 0)
      routes_.to(session.broker)
          .call(kafka::ShareAcknowledgeRequest{group_, member_id_, kFinalEpoch, false, {}}, kShareVersion);
  if (coordinator_)
    routes_.to(*coordinator_)
        .call(kafka::ShareGroupHeartbeatRequest{group_, member_id_, kFinalEpoch, {}, {}}, 1);
}

Answered ShareConsumer::heartbeat(const BrokerInfo& coordinator) {
  const kafka::ShareGroupHeartbeatRequest request{group_, member_id_, member_epoch_, {}, std::vector{topic_}};
  const auto answer = routes_.to(coordinator).call(request, 1);
  if (!answer) return std::nullopt;
  const ErrorCode error = answer->error_code;
  if (member_epoch_ > 0 && (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch ||
                            error == ErrorCode::kGroupIdNotFound)) {
    member_epoch_ = 0;
    return heartbeat(coordinator);
  }
  if (error != ErrorCode::kNone) return error;
  coordinator_ = coordinator;
  member_epoch_ = answer->member_epoch;
  if (answer->assignment) {
    assigned_.clear();
    for (const auto& topic : answer->assignment->topic_partitions) {
      // A topic that was deleted and created again has a new id.
      if (topic.topic_id != topic_id_) sessions_.clear();
      topic_id_ = topic.topic_id;
      assigned_ = topic.partitions;
    }
    are_leaders_stale_ = true;
  }
  heartbeat_due_ =
      SteadyClock::now() +
      (assigned_.empty() ? kShareRetryPause : std::chrono::milliseconds(answer->heartbeat_interval_ms));
  return error;
}

Outcome<void> ShareConsumer::stay_member() {
  if (SteadyClock::now() < heartbeat_due_) return {};
  Answered last;
  auto done =
      routes_.at_coordinator(CoordinatorOf::kGroup, group_, fmt::format("join share group '{}'", group_),
                             [&](const BrokerInfo& broker) { return last = heartbeat(broker); });
  const bool is_outage = !done && coordinator_ && (!last || kafka::is_retriable(*last));
  return is_outage ? Outcome<void>{} : done;
}

Outcome<void> ShareConsumer::find_leaders() {
  if (auto loaded = routes_.load(topic_); !loaded)
    return loaded.error().code == ExitCode::kUnreachable ? Outcome<void>{} : loaded;
  are_leaders_stale_ = false;
  for (auto& [id, session] : sessions_) session.wanted.clear();
  for (const std::int32_t partition : assigned_) {
    const BrokerInfo* leader = routes_.leader({topic_, partition});
    are_leaders_stale_ |= leader == nullptr;
    if (leader == nullptr) continue;
    sessions_[leader->id].broker = *leader;
    sessions_[leader->id].wanted.insert(partition);
  }
  return {};
}

Outcome<std::vector<Acquired>> ShareConsumer::fetch(Session& session, std::int32_t count_max,
                                                    std::int32_t wait_ms) {
  kafka::ShareFetchRequest request;
  request.group_id = group_;
  request.member_id = member_id_;
  request.share_session_epoch = session.epoch;
  request.max_wait_ms = wait_ms;
  request.min_bytes = 1;
  request.max_bytes = 8 << 20;
  request.max_records = request.batch_size = count_max;
  request.share_acquire_mode = 1;  // never more than max_records
  request.topics.push_back({topic_id_, {}});
  request.forgotten_topics_data.push_back({topic_id_, {}});
  for (const std::int32_t partition : session.wanted)
    if (!session.known.contains(partition)) request.topics.front().partitions.push_back({partition, {}});
  for (const std::int32_t partition : session.known)
    if (!session.wanted.contains(partition))
      request.forgotten_topics_data.front().partitions.push_back(partition);
  session.known = session.wanted;

  const auto answer = routes_.to(session.broker).call(request, kShareVersion);
  ErrorCode error = answer ? answer->error_code : ErrorCode::kNetworkException;
  session.advance(error == ErrorCode::kNone);
  std::vector<Acquired> all;
  if (error == ErrorCode::kNone) {
    if (answer->acquisition_lock_timeout_ms > 0)
      lock_duration_ = std::chrono::milliseconds(answer->acquisition_lock_timeout_ms);
    for (const auto& topic : answer->responses)
      for (const auto& one : topic.partitions) {
        if (one.error_code != ErrorCode::kNone) error = one.error_code;
        if (one.records && !one.acquired_records.empty())
          all.push_back({{topic_, one.partition_index}, one.acquired_records, one.records->whole()});
      }
  }
  session.had_records = !all.empty();
  if (error == ErrorCode::kNone) return all;
  are_leaders_stale_ = true;
  if (kafka::is_retriable(error)) return all;
  return unexpected(refused(fmt::format("read topic '{}' in share group '{}'", topic_, group_), error));
}

Outcome<std::vector<Acquired>> ShareConsumer::acquire(std::int32_t count_max) {
  if (const auto member = stay_member(); !member) return unexpected(member.error());
  if (are_leaders_stale_)
    if (const auto found = find_leaders(); !found) return unexpected(found.error());
  std::int32_t leaders = 0;
  bool is_busy = false;  // then an empty partition must not delay the others
  for (const auto& [id, session] : sessions_) {
    if (session.wanted.empty()) continue;
    ++leaders;
    is_busy |= session.had_records;
  }
  for (std::size_t turn = 0; turn < sessions_.size(); ++turn) {
    auto next = sessions_.upper_bound(asked_last_);
    if (next == sessions_.end()) next = sessions_.begin();
    asked_last_ = next->first;
    if (next->second.wanted.empty()) continue;
    auto acquired = fetch(next->second, count_max, is_busy ? 0 : kShareRoundMs / leaders + 1);
    if (!acquired || !acquired->empty()) return acquired;
  }
  if (leaders == 0 || are_leaders_stale_) std::this_thread::sleep_for(kShareRetryPause);
  return std::vector<Acquired>{};
}

Answered ShareConsumer::send_verdict(Session& session, const Acquired& acquired, OffsetRange offsets,
                                     Verdict verdict) {
  kafka::ShareAcknowledgeRequest::Partition partition{acquired.from.partition, {}};
  for (const auto& range : acquired.ranges) {
    const std::int64_t first = std::max(range.first_offset, offsets.begin);
    const std::int64_t last = std::min(range.last_offset, offsets.end - 1);
    if (first <= last)
      partition.acknowledgement_batches.push_back({first, last, {static_cast<std::int8_t>(verdict)}});
  }
  if (partition.acknowledgement_batches.empty()) return ErrorCode::kNone;
  // Only a fetch opens a session. This one asks for no records.
  if (session.epoch == 0 && (!fetch(session, 0, 0) || session.epoch == 0)) return std::nullopt;
  const kafka::ShareAcknowledgeRequest request{
      group_, member_id_, session.epoch, verdict == Verdict::kRenew, {{topic_id_, {partition}}}};
  const auto answer = routes_.to(session.broker).call(request, kShareVersion);
  session.advance(answer && answer->error_code == ErrorCode::kNone);
  if (!answer) return std::nullopt;
  for (const auto& topic : answer->responses)
    for (const auto& one : topic.partitions)
      if (one.error_code != ErrorCode::kNone) return one.error_code;
  return answer->error_code;
}

// Locks survive a change of leaders, so the verdict follows the partition to its new leader.
Outcome<void> ShareConsumer::acknowledge(const Acquired& acquired, OffsetRange offsets, Verdict verdict) {
  const std::string what = fmt::format("{} offset {} in partition {} of topic '{}'",
                                       verdict == Verdict::kRenew ? "renew the lock of" : "acknowledge",
                                       offsets.begin, acquired.from.partition, topic_);
  bool is_retry = false;
  return routes_.insist(what, [&]() -> Answered {
    if (std::exchange(is_retry, true) && !find_leaders()) return ErrorCode::kUnknownTopicOrPartition;
    const BrokerInfo* leader = routes_.leader(acquired.from);
    if (leader == nullptr) return ErrorCode::kLeaderNotAvailable;
    Session& session = sessions_[leader->id];
    session.broker = *leader;
    return send_verdict(session, acquired, offsets, verdict);
  });
}

}  // namespace kontiki::client

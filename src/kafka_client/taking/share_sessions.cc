#include "kafka_client/taking/share_sessions.h"

#include "kafka/messages/share_acknowledge.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kLastSessionEpoch = -1;

template <class T>
Task<> pass_outcome(Task<T> request, Setter<Outcome<T>> tell) {
  auto outcome = co_await attempt(request);
  tell(std::move(outcome));
}

kafka::TakeJobsResponse as_take_response(const kafka::ShareFetchResponse& response) {
  kafka::TakeJobsResponse taken{.lock_ms = response.acquisition_lock_timeout_ms};
  for (const auto& answered : response.responses)
    for (const auto& one : answered.partitions)
      taken.partitions.push_back({one.partition_index, one.error_code, one.records, one.acquired_records});
  return taken;
}

// Lets the next request of a session begin when it ends.
struct SessionTurn {
  SessionTurn(std::size_t& users, Signal& its_freed) : counted(users), freed(its_freed) {}
  ~SessionTurn() { freed.notify(); }
  SessionTurn(const SessionTurn&) = delete;
  SessionTurn& operator=(const SessionTurn&) = delete;
  Counted counted;
  Signal& freed;
};

}  // namespace

template <class T>
Task<T> ShareSessions::shielded(Task<T> request) {
  std::erase_if(requests_, [](const Task<>& one) { return one.is_done(); });
  Future<Outcome<T>> ended(client_.loop().executor);
  requests_.push_back(pass_outcome(std::move(request), ended.setter()));
  const auto waiting = wait_for(std::move(ended));
  auto outcome = co_await waiting;
  co_return co_await std::move(outcome);
}

ShareSessions::Session& ShareSessions::session_at(std::int32_t node) {
  return sessions_.try_emplace(node, client_.loop()).first->second;
}

// The caller has the session's turn.
template <class Request>
Task<ResponseTo<Request>> ShareSessions::send(std::int32_t node, Request request, std::int32_t wait_ms) {
  Session& session = session_at(node);
  const std::int32_t epoch = std::exchange(session.epoch, 0);
  std::unique_ptr<Link> link = std::move(session.link);
  if (link == nullptr || link->is_closed()) link = co_await client_.take_link(node);
  request.group_id = member_.queue().group;
  request.member_id = member_.id();
  request.share_session_epoch = epoch;
  auto answer = co_await link->call(request, Wait(wait_ms));
  session.link = std::move(link);
  co_await check(
      answer.error_code,
      fmt::format("read topic '{}' in share group '{}'", member_.queue().topic, member_.queue().group),
      answer.error_message);
  session.epoch = epoch % INT32_MAX + 1;
  co_return answer;
}

Task<kafka::ShareFetchResponse> ShareSessions::fetch(std::int32_t node, std::set<std::int32_t> partitions,
                                                     std::int32_t jobs_max, std::int32_t wait_ms) {
  Session& session = session_at(node);
  // A topic that was deleted and created again has a new id.
  if (std::exchange(session.topic_id, member_.topic_id()) != member_.topic_id()) session.epoch = 0;
  if (session.epoch == 0) session.known.clear();
  kafka::ShareFetchRequest request;
  request.max_wait_ms = wait_ms;
  request.min_bytes = 1;
  request.max_bytes = 8 << 20;
  request.max_records = request.batch_size = jobs_max;
  request.share_acquire_mode = 1;  // never more than max_records
  request.topics.push_back({session.topic_id, {}});
  request.forgotten_topics_data.push_back({session.topic_id, {}});
  for (const std::int32_t one : partitions)
    if (!session.known.contains(one)) request.topics.front().partitions.push_back({one, {}});
  for (const std::int32_t one : session.known)
    if (!partitions.contains(one)) request.forgotten_topics_data.front().partitions.push_back(one);
  session.known = std::move(partitions);
  return send(node, std::move(request), wait_ms);
}

Task<JobProtocol::Answer> ShareSessions::take(Client&, std::int32_t leader, const Wanted&, const Receipt&,
                                              kafka::TakeJobsRequest request) {
  Answer answer{.take = {.member = member_.id(), .is_of_session = true}};
  std::set<std::int32_t> partitions;
  for (const std::int32_t one : request.partitions)
    if (std::ranges::count(member_.assigned(), one) > 0) partitions.insert(one);
  if (partitions.empty()) {
    co_await client_.loop().pause(request.max_wait_ms * kMillisecondUs);
    co_return answer;
  }
  Session& session = session_at(leader);
  while (session.users > 0) co_await session.freed.wait();
  const SessionTurn own(session.users, session.freed);
  const auto fetched = co_await fetch(leader, partitions, request.max_records, request.max_wait_ms);
  answer.response = as_take_response(fetched);
  const auto has_jobs = [](const auto& one) { return !one.acquired_records.empty(); };
  if (std::ranges::any_of(answer.response.partitions, has_jobs)) co_return answer;
  for (const auto& answered : fetched.responses)
    for (const auto& one : answered.partitions)
      co_await check(one.error_code, fmt::format("read topic '{}'", member_.queue().topic),
                     one.error_message);
  co_return answer;
}

// Locks survive a change of leaders, so the verdicts follow the partition to its new leader.
Task<Ruling> ShareSessions::acknowledge(std::int32_t leader, std::vector<Verdict> verdicts) {
  const std::int32_t partition = verdicts.front().receipt.partition;
  std::ranges::sort(verdicts, {}, [](const Verdict& one) { return one.receipt.offset; });
  kafka::ShareAcknowledgeRequest request;
  request.is_renew_ack = verdicts.front().kind == Verdict::Kind::kExtend;
  request.topics.push_back({member_.topic_id(), {{partition, {}}}});
  auto& batches = request.topics.front().partitions.front().acknowledgement_batches;
  for (const Verdict& one : verdicts) {
    const auto type =
        static_cast<std::int8_t>(one.kind == Verdict::Kind::kGiveBack ? Verdict::Kind::kRelease : one.kind);
    if (!batches.empty() && batches.back().last_offset + 1 == one.receipt.offset &&
        batches.back().acknowledge_types.front() == type)
      ++batches.back().last_offset;
    else
      batches.push_back({one.receipt.offset, one.receipt.offset, {type}});
  }
  Session& session = session_at(leader);
  while (session.users > 0) co_await session.freed.wait();
  const SessionTurn own(session.users, session.freed);
  // Only a fetch opens a session. This one asks for no records.
  const std::set<std::int32_t> only{partition};
  if (session.epoch == 0) co_await fetch(leader, only, 0, 0);
  const auto answer = co_await send(leader, request, 0);
  const auto* of_topic = co_await only_entry(answer.responses);
  const auto* result = co_await only_entry(of_topic->partitions);
  if (result->error_code == kafka::ErrorCode::kInvalidRecordState) co_return Ruling::kOvertaken;
  co_await check(result->error_code, "acknowledge the message", result->error_message);
  co_return Ruling::kDone;
}

Task<> ShareSessions::settle(Client&, std::int32_t leader, const Verdicts& verdicts) {
  std::map<std::int32_t, std::vector<Verdict>> by_partition;
  for (const OpenVerdict& open : verdicts.open)
    by_partition[open.verdict->receipt.partition].push_back(*open.verdict);
  for (auto& one : by_partition) {
    const Task<Ruling> asking = shielded(acknowledge(leader, std::move(one.second)));
    const auto outcome = co_await attempt(asking);
    for (const OpenVerdict& open : verdicts.open)
      if (open.verdict->receipt.partition == one.first) *open.outcome = outcome;
  }
}

Task<> ShareSessions::close() {
  for (auto& one : sessions_) {
    if (one.second.epoch == 0) continue;
    one.second.epoch = kLastSessionEpoch;
    const kafka::ShareAcknowledgeRequest request;
    co_await send(one.first, request, 0);
  }
}

}  // namespace kontiki::kafka_client

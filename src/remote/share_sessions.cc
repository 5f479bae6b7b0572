#include "remote/share_sessions.h"

#include "kafka/messages/share_acknowledge.h"
#include "records/fetched_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::remote {
namespace {

constexpr std::int32_t kSessionRoundMs = 150;  // an idle member asks every leader once in this time
constexpr std::int32_t kLastSessionEpoch = -1;

template <class T>
Task<> pass_outcome(Task<T> request, Setter<Outcome<T>> tell) {
  auto outcome = co_await attempt(request);
  tell(std::move(outcome));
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
  auto answer = co_await link->call(request, Wait{wait_ms});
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

Outcome<Jobs> ShareSessions::jobs_in(const kafka::ShareFetchResponse& answer) const {
  const std::string& topic = member_.queue().topic;
  Jobs taken;
  taken.lock_ms = answer.acquisition_lock_timeout_ms;
  Outcome<> refusal;
  for (const auto& answered : answer.responses)
    for (const auto& one : answered.partitions) {
      if (refusal) refusal = check(one.error_code, fmt::format("read topic '{}'", topic), one.error_message);
      if (!one.records || one.acquired_records.empty()) continue;
      const auto deliveries = [&](std::int64_t offset) -> std::int16_t {
        for (const auto& range : one.acquired_records)
          if (range.first_offset <= offset && offset <= range.last_offset) return range.delivery_count;
        return 0;
      };
      auto unpacked =
          records::unpack(topic, one.partition_index, one.records->whole(),
                          {.wanted = [&](std::int64_t offset) { return deliveries(offset) > 0; }});
      if (!unpacked)
        return refuse(Code::kKafka,
                      fmt::format("Partition {} of topic '{}' has a damaged batch at offset {}.",
                                  one.partition_index, topic, unpacked.error().first_offset));
      const auto memory = std::make_shared<const records::FetchedRecords>(std::move(*unpacked));
      for (const records::RecordView& record : memory->records)
        taken.jobs.push_back(
            {record, {member_.id(), one.partition_index, record.offset, deliveries(record.offset)}, memory});
    }
  if (taken.jobs.empty() && !refusal) return unexpected(refusal.error());
  return taken;
}

Task<Jobs> ShareSessions::take(std::int32_t jobs_max) {
  std::vector<TopicPartition> assigned;
  for (const std::int32_t one : member_.assigned()) assigned.push_back({member_.queue().topic, one});
  co_await client_.topic(member_.queue().topic);
  const auto led = co_await client_.by_leader(assigned);
  if (led.empty()) co_await client_.loop().pause(kSessionRoundMs * kMillisecondUs);
  // While one leader has jobs, an empty partition must not delay the others.
  const bool is_busy =
      std::ranges::any_of(led, [&](const auto& one) { return session_at(one.first).had_jobs; });
  const auto wait_ms =
      is_busy || led.empty() ? 0 : kSessionRoundMs / static_cast<std::int32_t>(led.size()) + 1;
  for (std::size_t turn = 0; turn < led.size(); ++turn) {
    auto next = led.upper_bound(asked_last_);
    if (next == led.end()) next = led.begin();
    asked_last_ = next->first;
    std::set<std::int32_t> partitions;
    for (const TopicPartition& one : next->second) partitions.insert(one.partition);
    Session& session = session_at(asked_last_);
    while (session.users > 0) co_await session.freed.wait();
    const SessionTurn own(session.users, session.freed);
    session.had_jobs = false;
    const auto answer = co_await fetch(asked_last_, partitions, jobs_max, wait_ms);
    Jobs taken = co_await jobs_in(answer);
    co_await finish_gaps(asked_last_, answer, taken);
    session.had_jobs = !taken.jobs.empty();
    if (session.had_jobs) co_return taken;
  }
  co_return Jobs{};
}

// Compaction and transactions leave acquired offsets without a record. The caller has the session's turn.
Task<> ShareSessions::finish_gaps(std::int32_t node, const kafka::ShareFetchResponse& answer,
                                  const Jobs& taken) {
  kafka::ShareAcknowledgeRequest request;
  auto& partitions = request.topics.emplace_back().partitions;
  request.topics.front().topic_id = member_.topic_id();
  auto job = taken.jobs.begin();
  for (const auto& answered : answer.responses)
    for (const auto& one : answered.partitions) {
      kafka::ShareAcknowledgeRequest::Partition gaps{one.partition_index, {}};
      const auto add = [&](std::int64_t first, std::int64_t last) {
        if (first <= last)
          gaps.acknowledgement_batches.push_back(
              {first, last, {static_cast<std::int8_t>(Verdict::Kind::kAccept)}});
      };
      for (const auto& range : one.acquired_records) {
        std::int64_t next = range.first_offset;
        for (; job != taken.jobs.end() && job->receipt.partition == one.partition_index &&
               job->receipt.offset <= range.last_offset;
             ++job)
          add(std::exchange(next, job->receipt.offset + 1), job->receipt.offset - 1);
        add(next, range.last_offset);
      }
      if (!gaps.acknowledgement_batches.empty()) partitions.push_back(std::move(gaps));
    }
  if (!partitions.empty()) co_await send(node, request, 0);
}

// Locks survive a change of leaders, so the verdicts follow the partition to its new leader.
Task<Ruling> ShareSessions::acknowledge(std::vector<Verdict> verdicts) {
  const TopicPartition partition{member_.queue().topic, verdicts.front().receipt.partition};
  kafka::ShareAcknowledgeRequest request;
  request.is_renew_ack = verdicts.front().kind == Verdict::Kind::kExtend;
  request.topics.push_back({member_.topic_id(), {{partition.partition, {}}}});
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
  const std::int32_t leader = co_await client_.leader_of(partition);
  Session& session = session_at(leader);
  while (session.users > 0) co_await session.freed.wait();
  const SessionTurn own(session.users, session.freed);
  // Only a fetch opens a session. This one asks for no records.
  const std::set<std::int32_t> only{partition.partition};
  if (session.epoch == 0) co_await fetch(leader, only, 0, 0);
  const auto answer = co_await send(leader, request, 0);
  const auto* of_topic = co_await only_entry(answer.responses);
  const auto* result = co_await only_entry(of_topic->partitions);
  if (result->error_code == kafka::ErrorCode::kInvalidRecordState) co_return Ruling::kOvertaken;
  co_await check(result->error_code, "acknowledge the message", result->error_message);
  co_return Ruling::kDone;
}

Task<std::vector<Outcome<Ruling>>> ShareSessions::settle(const std::vector<Verdict>& verdicts) {
  std::vector<Outcome<Ruling>> outcomes;
  for (auto first = verdicts.begin(); first != verdicts.end();) {
    const auto end = std::find_if(first, verdicts.end(), [&](const Verdict& one) {
      return one.receipt.partition != first->receipt.partition;
    });
    const Task<Ruling> asking = shielded(acknowledge(std::vector(first, end)));
    const auto outcome = co_await attempt(asking);
    for (; first != end; ++first) outcomes.push_back(outcome);
  }
  co_return outcomes;
}

Task<> ShareSessions::close() {
  for (auto& one : sessions_) {
    if (one.second.epoch == 0) continue;
    one.second.epoch = kLastSessionEpoch;
    const kafka::ShareAcknowledgeRequest request;
    co_await send(one.first, request, 0);
  }
}

}  // namespace kontiki::remote

// short_sessions() of job_protocol.h: takes and verdicts as brokers below level 4 make them. Each opens a share session, and
// ends it without releasing anything.
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_fetch.h"
#include "kafka_client/jobs/new_group.h"
#include "kafka_client/taking/job_protocol.h"
#include "kafka_client/taking/jobs.h"
#include "metadata/levels.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kOpeningEpoch = 0;
constexpr std::int32_t kClosingEpoch = -1;
constexpr std::size_t kSessionsAtOnce = 16;  // at one leader

using OpenVerdicts = std::vector<JobProtocol::OpenVerdict>;

kafka::ShareFetchRequest empty_share_fetch(const std::string& group, const std::string& member,
                                           std::int32_t epoch) {
  kafka::ShareFetchRequest request;
  request.group_id = group;
  request.member_id = member;
  request.share_session_epoch = epoch;
  request.max_bytes = 0;
  return request;
}

// A failure or a cancellation closes the connection, and that releases the records.
Task<kafka::TakeJobsResponse> take_by_session(Client& client, std::int32_t leader,
                                              const kafka::TakeJobsRequest& take) {
  kafka::ShareFetchRequest request = empty_share_fetch(take.group_id, take.member_id, kOpeningEpoch);
  request.max_wait_ms = take.max_wait_ms;
  request.min_bytes = 1;
  request.max_bytes = take.max_bytes;
  request.max_records = request.batch_size = take.max_records;
  request.topics.push_back({take.topic_id, {}});
  for (const std::int32_t partition : take.partitions)
    request.topics[0].partitions.push_back({partition, {}});
  auto link = co_await client.take_link(leader);
  const auto response = co_await link->call(request, Wait(take.max_wait_ms));
  co_await check(response.error_code, "take jobs", response.error_message);

  kafka::TakeJobsResponse taken = as_take_response(response);
  kafka::ShareFetchRequest last = empty_share_fetch(take.group_id, take.member_id, kClosingEpoch);
  last.forgotten_topics_data.push_back({take.topic_id, {}});
  for (const auto& one : taken.partitions)
    if (!one.acquired_records.empty())
      last.forgotten_topics_data[0].partitions.push_back(one.partition_index);
  const auto ended = co_await link->call(last);
  co_await check(ended.error_code, "take jobs", ended.error_message);
  client.give_back(std::move(link));
  co_return taken;
}

// The verdicts differ only in their offsets, which rise. All of them count, or none.
Task<> settle_by_session(Client& client, std::int32_t leader, const JobProtocol::Verdicts& all,
                         const OpenVerdicts& verdicts) {
  const Verdict& first = *verdicts.front().verdict;
  const std::string action = "acknowledge the message";
  if (first.ms || first.kind == Verdict::Kind::kGiveBack)
    co_await refuse(
        Code::kBadRequest,
        "This job was taken before all brokers were upgraded, so it can only be accepted, released, "
        "rejected or extended, and without a time.");
  auto link = co_await client.take_link(leader);
  // A session without partitions releases nothing when it ends.
  const kafka::ShareFetchRequest opening =
      empty_share_fetch(all.queue.group, first.receipt.member, kOpeningEpoch);
  const auto opened = co_await link->call(opening);
  co_await check(opened.error_code, action, opened.error_message);

  kafka::ShareAcknowledgeRequest request;
  request.group_id = all.queue.group;
  request.member_id = first.receipt.member;
  request.share_session_epoch = kClosingEpoch;
  request.is_renew_ack = first.kind == Verdict::Kind::kExtend;
  request.topics.push_back({all.topic_id, {{first.receipt.partition, {}}}});
  auto& batches = request.topics[0].partitions[0].acknowledgement_batches;
  for (const JobProtocol::OpenVerdict& open : verdicts)
    if (const std::int64_t offset = open.verdict->receipt.offset;
        batches.empty() || batches.back().last_offset < offset)
      batches.push_back({offset, offset, {static_cast<std::int8_t>(first.kind)}});
  const auto response = co_await link->call(request);
  co_await check(response.error_code, action, response.error_message);
  client.give_back(std::move(link));
  const auto* of_topic = co_await only_entry(response.responses);
  const auto& answer = *co_await only_entry(of_topic->partitions);
  co_await check(answer.error_code, action, answer.error_message);
}

// One stale receipt refuses the others of its session, so they are sent again in halves.
Task<> settle_in_halves(Client& client, std::int32_t leader, const JobProtocol::Verdicts& all,
                        OpenVerdicts verdicts) {
  std::ranges::sort(verdicts, {}, [](const auto& open) { return open.verdict->receipt.offset; });
  std::vector<OpenVerdicts> left;
  left.push_back(std::move(verdicts));
  while (!left.empty()) {
    const OpenVerdicts now = std::move(left.back());
    left.pop_back();
    const Task<> telling = settle_by_session(client, leader, all, now);
    const Outcome<> told = co_await attempt(telling);
    if (!told && now.size() > 1 && told.error().error == kafka::ErrorCode::kInvalidRecordState) {
      const auto middle = now.begin() + std::ssize(now) / 2;
      left.emplace_back(middle, now.end());
      left.emplace_back(now.begin(), middle);
      continue;
    }
    for (const auto& open : now)
      *open.outcome = told ? Outcome<Ruling>(Ruling::kDone) : unexpected(told.error());
  }
}

class ShortSessions final : public JobProtocol {
 public:
  Task<> prepare(Client& client, const Wanted& wanted) override {
    if (wanted.lock_ms || wanted.tether != nullptr)
      co_await refuse(Code::kUnavailable, metadata::level_refusal("A take that chooses its lock needs",
                                                                  metadata::kLevelOfQueues));
    for (const Wanted::Queue& queue : wanted.queues) co_await prepare_group(client, queue.name);
  }

  Task<Answer> take(Client& client, std::int32_t leader, const Wanted&,
                    kafka::TakeJobsRequest request) override {
    Answer answer{.take = {.member = request.member_id, .is_of_session = true}};
    answer.response = co_await take_by_session(client, leader, request);
    co_return answer;
  }

  Task<> settle(Client& client, std::int32_t leader, const Verdicts& verdicts) override {
    std::map<std::tuple<std::string, std::int32_t, Verdict::Kind, bool>, OpenVerdicts> by_session;
    for (const OpenVerdict& open : verdicts.open) {
      const Verdict& one = *open.verdict;
      by_session[{one.receipt.member, one.receipt.partition, one.kind, one.ms.has_value()}].push_back(open);
    }
    std::vector<Task<>> asking;
    std::size_t finished = 0;
    for (auto& one : by_session) {
      for (; asking.size() - finished >= kSessionsAtOnce; ++finished) co_await asking[finished];
      asking.push_back(settle_in_halves(client, leader, verdicts, std::move(one.second)));
    }
    for (; finished < asking.size(); ++finished) co_await asking[finished];
  }
};

}  // namespace

kafka::TakeJobsResponse as_take_response(const kafka::ShareFetchResponse& response) {
  kafka::TakeJobsResponse taken{.lock_ms = response.acquisition_lock_timeout_ms};
  for (const auto& answered : response.responses)
    for (const auto& one : answered.partitions)
      taken.partitions.push_back({one.partition_index, one.error_code, one.records, one.acquired_records});
  return taken;
}

JobProtocol& short_sessions() {
  static ShortSessions protocol;
  return protocol;
}

}  // namespace kontiki::kafka_client

#include "kafka_client/taking/settle.h"

#include "kafka_client/taking/job_errors.h"
#include "kafka_client/taking/job_protocol.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// The broker that handed out a job may have learned of its partition before the broker of this client.
constexpr std::int64_t kNewPartitionUs = 3 * kSecondUs;

// Works in rounds: each asks all leaders at once for the verdicts that are still open.
class Settlement {
 public:
  Settlement(Client& client, const QueueName& queue, const std::vector<Verdict>& verdicts,
             JobProtocol* protocol)
      : outcomes(verdicts.size(), Ruling::kDone),
        client_(client),
        queue_(queue),
        verdicts_(verdicts),
        protocol_(protocol != nullptr ? *protocol : own_requests()) {}

  Rulings outcomes;  // the first round sets each

  // Fails with the Problem of a verdict for which another round is worthwhile.
  Task<> round() {
    const Task<> asking = ask_all();
    const Outcome<> asked = co_await attempt(asking);
    Outcome<> rest;
    for (std::size_t place = 0; place < outcomes.size(); ++place)
      if (!asked && is_open(place)) outcomes[place] = unexpected(asked.error());
    is_first_round_ = false;
    for (std::size_t place = 0; place < outcomes.size(); ++place)
      if (is_open(place)) rest = unexpected(outcomes[place].error());
    co_await std::move(rest);
  }

 private:
  using Places = std::vector<std::size_t>;
  struct LeaderCall {
    std::int32_t leader = -1;
    JobProtocol::Verdicts verdicts = {};
  };

  bool is_open(std::size_t place) const {
    return outcomes[place] ? is_first_round_ : outcomes[place].error().passes();
  }
  void fail(const Places& places, const Problem& problem) {
    for (const std::size_t place : places) outcomes[place] = unexpected(problem);
  }

  Task<> ask_all() {
    co_await client_.topic(queue_.topic);
    std::map<std::pair<std::optional<QueueMarks>, bool>, Places> by_marks;
    for (std::size_t place = 0; place < outcomes.size(); ++place)
      if (is_open(place))
        by_marks[{verdicts_[place].receipt.marks(), verdicts_[place].receipt.is_of_session}].push_back(place);
    Places own;
    for (const auto& take : by_marks) {
      const Task<> checking = require_own(client_, queue_, verdicts_[take.second.front()].receipt);
      const Outcome<> checked = co_await attempt(checking);
      if (checked) own.insert(own.end(), take.second.begin(), take.second.end());
      if (!checked) fail(take.second, checked.error());
    }
    // The topic may have been made anew while the receipts were checked.
    const TopicRef topic = co_await client_.topic(queue_.topic);
    if (!own.empty()) co_await require_own(client_, queue_, verdicts_[own.front()].receipt);

    std::vector<LeaderCall> calls;
    for (const std::size_t place : own) {
      const Verdict& verdict = verdicts_[place];
      const Outcome<std::int32_t> leader = leader_for(*topic, verdict.receipt.partition);
      if (!leader) {
        outcomes[place] = unexpected(leader.error());
        continue;
      }
      auto at = std::ranges::find(calls, *leader, &LeaderCall::leader);
      if (at == calls.end()) at = calls.insert(at, {*leader, {queue_, topic->topic_id}});
      at->verdicts.open.push_back({&verdict, &outcomes[place]});
    }
    std::vector<Task<>> asking;
    asking.reserve(calls.size());
    for (const LeaderCall& one : calls) asking.push_back(ask_leader(one));
    for (const Task<>& one : asking) co_await one;
  }

  Outcome<std::int32_t> leader_for(const kafka::MetadataResponse::Topic& topic,
                                   std::int32_t partition) const {
    const auto known = partition_in(topic, partition);
    if (!known && client_.loop().now_us() - began_us_ >= kNewPartitionUs) return unexpected(known.error());
    const std::int32_t leader = known ? topic.partitions[static_cast<std::size_t>(partition)].leader_id : -1;
    if (leader >= 0) return leader;
    return unexpected(check(kafka::ErrorCode::kLeaderNotAvailable,
                            fmt::format("reach partition {} of the topic '{}'", partition, queue_.topic))
                          .error());
  }

  Task<> ask_leader(const LeaderCall& call) {
    const Task<> asking = protocol_.settle(client_, call.leader, call.verdicts);
    const Outcome<> asked = co_await attempt(asking);
    if (asked) co_return;
    for (const JobProtocol::OpenVerdict& open : call.verdicts.open) *open.outcome = unexpected(asked.error());
  }

  Client& client_;
  const QueueName& queue_;
  const std::vector<Verdict>& verdicts_;
  JobProtocol& protocol_;
  const std::int64_t began_us_ = client_.loop().now_us();
  bool is_first_round_ = true;
};

}  // namespace

Outcome<> check(Ruling ruling) {
  if (ruling < Ruling::kOvertaken) return {};
  return check(
      kafka::ErrorCode::kInvalidRecordState, kSettleAction,
      ruling == Ruling::kOvertaken
          ? "its lock has ended, and since then a worker has got it, or other jobs have reached a concurrency limit"
          : "the job is cancelled, or this delivery is over by another verdict, a dead letter or a deletion");
}

Task<Rulings> settle(Client& client, const QueueName& queue, const std::vector<Verdict>& verdicts,
                     JobProtocol* protocol, std::optional<std::int64_t> patience_us) {
  if (std::ssize(verdicts) > kJobsAtOnceMax)
    co_await refuse(Code::kBadRequest, fmt::format("Settle at most {} jobs at once.", kJobsAtOnceMax));
  Settlement settlement(client, queue, verdicts, protocol);
  auto round = [&] { return settlement.round(); };
  const Task<> settling = client.insist(round, patience_us);
  // The Problem of the last round stands in the outcomes.
  [[maybe_unused]] const Outcome<> last = co_await attempt(settling);
  co_return std::move(settlement.outcomes);
}

}  // namespace kontiki::kafka_client

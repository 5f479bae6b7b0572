#include "remote/settle.h"

#include "kafka/messages/settle_jobs.h"
#include "remote/job_errors.h"
#include "remote/jobs_by_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace kontiki::remote {
namespace {

static_assert(kJobsAtOnceMax == kafka::SettleJobsRequest::kVerdictsMax);

constexpr std::string_view kSettleAction = "settle the job";
constexpr std::size_t kSessionsAtOnce = 16;

// Works in rounds: each asks all leaders at once for the verdicts that are still open.
class Settlement {
 public:
  Settlement(Client& client, const QueueName& queue, const std::vector<Verdict>& verdicts)
      : outcomes(verdicts.size(), Outcome<Ruling>(unanswered(client.home()))),
        client_(client),
        queue_(queue),
        verdicts_(verdicts) {}

  std::vector<Outcome<Ruling>> outcomes;

  // Fails with the Problem of a verdict for which another round is worthwhile.
  Task<> round() {
    const Task<> asking = ask_all();
    const Outcome<> asked = co_await attempt(asking);
    Outcome<> rest;
    for (std::size_t place = 0; place < outcomes.size(); ++place) {
      if (!asked && is_open(place)) outcomes[place] = unexpected(asked.error());
      if (is_open(place)) rest = unexpected(outcomes[place].error());
    }
    co_await std::move(rest);
  }

 private:
  using Places = std::vector<std::size_t>;

  bool is_open(std::size_t place) const { return !outcomes[place] && outcomes[place].error().passes(); }
  void fail(const Places& places, const Problem& problem) {
    for (const std::size_t place : places) outcomes[place] = unexpected(problem);
  }

  Task<> ask_all() {
    co_await client_.topic(queue_.topic);
    std::map<std::pair<std::string, bool>, Places> by_take;
    for (std::size_t place = 0; place < outcomes.size(); ++place)
      if (is_open(place))
        by_take[{verdicts_[place].receipt.member, verdicts_[place].receipt.is_of_session}].push_back(place);
    Places own;
    for (const auto& take : by_take) {
      const Task<> checking = require_own(client_, queue_, verdicts_[take.second.front()].receipt);
      const Outcome<> checked = co_await attempt(checking);
      if (checked) own.insert(own.end(), take.second.begin(), take.second.end());
      if (!checked) fail(take.second, checked.error());
    }
    // The topic may have been made anew while the receipts were checked.
    const TopicRef topic = co_await client_.topic(queue_.topic);
    if (!own.empty()) co_await require_own(client_, queue_, verdicts_[own.front()].receipt);

    std::map<std::int32_t, Places> by_leader;
    std::map<std::tuple<std::string, std::int32_t, Verdict::Kind, bool>, Places> by_session;
    for (const std::size_t place : own) {
      const Verdict& verdict = verdicts_[place];
      const Outcome<std::int32_t> leader = leader_for(*topic, verdict.receipt.partition);
      if (!leader)
        outcomes[place] = unexpected(leader.error());
      else if (verdict.receipt.is_of_session)
        by_session[{verdict.receipt.member, verdict.receipt.partition, verdict.kind, verdict.ms.has_value()}]
            .push_back(place);
      else
        by_leader[*leader].push_back(place);
    }
    std::vector<Task<>> asking;
    for (const auto& one : by_leader) asking.push_back(ask_leader(one.first, topic->topic_id, one.second));
    std::size_t finished = 0;
    for (auto& one : by_session) {
      for (; asking.size() - finished >= kSessionsAtOnce; ++finished) co_await asking[finished];
      asking.push_back(ask_by_session(std::move(one.second)));
    }
    for (; finished < asking.size(); ++finished) co_await asking[finished];
  }

  Outcome<std::int32_t> leader_for(const kafka::MetadataResponse::Topic& topic,
                                   std::int32_t partition) const {
    if (const auto known = partition_in(topic, partition); !known) return unexpected(known.error());
    const std::int32_t leader = topic.partitions[static_cast<std::size_t>(partition)].leader_id;
    if (leader >= 0) return leader;
    return unexpected(check(kafka::ErrorCode::kLeaderNotAvailable,
                            fmt::format("reach partition {} of the topic '{}'", partition, queue_.topic))
                          .error());
  }

  Task<> ask_leader(std::int32_t leader, Uuid topic_id, const Places& places) {
    kafka::SettleJobsRequest request{queue_.group, topic_id};
    for (const std::size_t place : places) {
      const Verdict& one = verdicts_[place];
      request.verdicts.push_back({one.receipt.partition, one.receipt.offset, one.receipt.deliveries,
                                  one.receipt.member, static_cast<std::int8_t>(one.kind), one.ms.value_or(-1),
                                  one.reason.substr(0, kafka::SettleJobsRequest::kReasonBytesMax)});
    }
    const auto calling = client_.call(leader, request);
    const auto response = co_await attempt(calling);
    Outcome<> answered =
        response ? check_jobs(response->error_code, kSettleAction) : unexpected(response.error());
    if (answered && response->results.size() != places.size()) answered = unanswered(leader);
    if (!answered) co_return fail(places, answered.error());
    for (std::size_t i = 0; i < places.size(); ++i) outcomes[places[i]] = outcome_of(response->results[i]);
  }

  static Outcome<Ruling> outcome_of(const kafka::SettleJobsResponse::Result& result) {
    if (result.error_code == kafka::ErrorCode::kNone) return static_cast<Ruling>(result.ruling);
    std::optional<std::string> reason;
    if (result.error_code == kafka::ErrorCode::kInvalidRecordState)
      reason = "this share group does not renew locks (share.renew.acknowledge.enable=false)";
    return unexpected(check(result.error_code, kSettleAction, reason).error());
  }

  // One stale receipt refuses the others of its session, so they are sent again in halves.
  Task<> ask_by_session(Places places) {
    std::ranges::sort(places, {}, [&](std::size_t place) { return verdicts_[place].receipt.offset; });
    std::vector<Places> left{std::move(places)};
    while (!left.empty()) {
      const Places now = std::move(left.back());
      left.pop_back();
      std::vector<const Verdict*> together;
      for (const std::size_t place : now) together.push_back(&verdicts_[place]);
      const Task<> telling = settle_by_session(client_, queue_, together);
      const Outcome<> told = co_await attempt(telling);
      if (told) {
        for (const std::size_t place : now) outcomes[place] = Ruling::kDone;
      } else if (now.size() > 1 && told.error().error == kafka::ErrorCode::kInvalidRecordState) {
        const auto middle = now.begin() + std::ssize(now) / 2;
        left.emplace_back(middle, now.end());
        left.emplace_back(now.begin(), middle);
      } else {
        fail(now, told.error());
      }
    }
  }

  Client& client_;
  const QueueName& queue_;
  const std::vector<Verdict>& verdicts_;
};

}  // namespace

Outcome<> check(Ruling ruling) {
  if (ruling < Ruling::kOvertaken) return {};
  return check(kafka::ErrorCode::kInvalidRecordState, kSettleAction,
               ruling == Ruling::kOvertaken
                   ? "its lock has ended, and another worker has got it since"
                   : "this delivery is over, by another verdict, a dead letter or a deletion");
}

Task<std::vector<Outcome<Ruling>>> settle(Client& client, const QueueName& queue,
                                          const std::vector<Verdict>& verdicts) {
  if (std::ssize(verdicts) > kJobsAtOnceMax)
    co_await refuse(Code::kBadRequest, fmt::format("Settle at most {} jobs at once.", kJobsAtOnceMax));
  Settlement settlement(client, queue, verdicts);
  auto round = [&] { return settlement.round(); };
  const Task<> settling = client.insist(round);
  // The Problem of the last round stands in the outcomes.
  [[maybe_unused]] const Outcome<> last = co_await attempt(settling);
  co_return std::move(settlement.outcomes);
}

}  // namespace kontiki::remote

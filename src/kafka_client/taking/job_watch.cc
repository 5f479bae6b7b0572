#include "kafka_client/taking/job_watch.h"

#include "kafka_client/jobs/new_group.h"
#include "kafka_client/taking/job_errors.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kWatchWaitMs = 10'000;
constexpr std::int64_t kWatchLingerUs = 5 * kSecondUs;
constexpr std::int64_t kLeadersAgainUs = kSecondUs;
constexpr std::int64_t kWatchTroubleUs =
    50 * kMillisecondUs;  // the pause after a failure, and the longest after a miss
constexpr std::int64_t kWatchIdleUs = 200 * kMillisecondUs;
constexpr std::size_t kSummonedMax = 256;

}  // namespace

Task<JobWatch::Woken> JobWatch::wait(const ClientRef& client,
                                     const std::vector<std::shared_ptr<JobWatch>>& watches,
                                     const std::string& worker, std::int64_t deadline_us, bool may_move_up) {
  struct Places {
    std::vector<std::pair<JobWatch*, std::list<Place>::iterator>> all;
    ~Places() {
      for (const auto& place : all) place.first->waiters_.erase(place.second);
    }
  };
  const Loop& loop = client->loop();
  Future<bool> woken(loop.executor);
  woken.set_after(std::max<std::int64_t>(deadline_us - loop.now_us(), 0), false);
  Waiter waiter{woken.setter(), worker, may_move_up};
  Places places;
  for (std::size_t i = 0; i < watches.size(); ++i) {
    JobWatch& watch = *watches[i];
    places.all.emplace_back(&watch, watch.waiters_.insert(watch.waiters_.end(), Place{&waiter, i}));
    watch.used_us_ = loop.now_us();
    watch.arrived_.notify();
    if (!watch.is_running_) watch.running_ = watch.run(client);
  }
  const Task<bool> waiting = wait_for(std::move(woken));
  co_await waiting;
  if (waiter.problem) co_await unexpected(*waiter.problem);
  co_return std::move(waiter.woken);
}

bool JobWatch::call_up() {
  for (const Place& place : waiters_) {
    Waiter& waiter = *place.waiter;
    if (waiter.woken.is_called_up) return true;
    if (!waiter.may_move_up || !waiter.wake) continue;
    waiter.woken.is_called_up = true;
    std::exchange(waiter.wake, nullptr)(true);
    return true;
  }
  return false;
}

bool JobWatch::is_idle(std::int64_t now_us) const {
  return is_running_ && !waiters_.empty() && lock_ms_ >= 0 && now_us - stirred_us_ >= kWatchIdleUs;
}

Task<> JobWatch::run(ClientRef client) {
  const ClientRef kept = std::move(client);  // a parameter would live as long as the Task
  const Loop& loop = kept->loop();
  Leaders leaders;
  is_running_ = true;
  lock_ms_ = -1;
  while (!waiters_.empty() || loop.now_us() < used_us_ + kWatchLingerUs) {
    if (!waiters_.empty()) used_us_ = loop.now_us();
    const Task<bool> following = follow_leaders(*kept, leaders);
    const Outcome<bool> is_complete = co_await attempt(following);
    if (!is_complete && !is_complete.error().passes()) {
      fail_all(is_complete.error());
      break;
    }
    const auto has_failed = [](const auto& one) { return one.second.watching.is_done(); };
    if (is_complete.value_or(false) && std::ranges::none_of(leaders, has_failed)) {
      co_await failed_.wait_until(loop.now_us() + kLeadersAgainUs);
    } else {
      stirred_us_ = loop.now_us();
      co_await loop.pause(kWatchTroubleUs);
      kept->forget_topics();
    }
  }
  is_running_ = false;
}

// Has one watch at each leader. False if a partition has none, or a watch has failed.
Task<bool> JobWatch::follow_leaders(Client& client, Leaders& leaders) {
  for (auto at = leaders.begin(); at != leaders.end(); ++at) {
    if (!at->second.watching.is_done()) continue;
    const Outcome<> ended = co_await attempt(at->second.watching);
    leaders.erase(at);
    if (!ended) co_await unexpected(ended.error());
    co_return false;
  }
  const TopicRef topic = co_await client.topic(name_.topic);
  std::map<std::int32_t, kafka::TakeJobsRequest> wanted;
  for (const auto& partition : topic->partitions)
    wanted[std::max(partition.leader_id, -1)].partitions.push_back(partition.partition_index);
  const bool is_complete = wanted.erase(-1) == 0;
  std::erase_if(leaders, [&](const auto& one) { return !wanted.contains(one.first); });
  for (auto& one : wanted) {
    kafka::TakeJobsRequest& request = one.second;
    request.group_id = name_.group;
    request.topic_id = topic->topic_id;
    request.action = kafka::TakeJobsRequest::kWatch;
    request.max_wait_ms = kWatchWaitMs;
    AtLeader& at = leaders[one.first];
    if (at.request == request) continue;
    at.watching = {};
    at.request = std::move(request);
    at.watching = watch_at(client, one.first, at.request);
    at.watching.when_done([this] { failed_.notify(); });
    at.showing = show_workers_at(client, one.first, at.request);
  }
  co_return is_complete;
}

// Ends only with a Problem.
Task<> JobWatch::watch_at(Client& client, std::int32_t leader, const kafka::TakeJobsRequest& request) {
  const std::string action = fmt::format("wait for jobs of the topic '{}'", name_.topic);
  std::size_t count_max = 1;
  std::int64_t pause_us = 0;
  while (true) {
    while (waiters_.empty()) co_await arrived_.wait();
    const std::int64_t asked_us = client.loop().now_us();
    const auto response = co_await client.call(leader, request, Wait(kWatchWaitMs));
    if (client.loop().now_us() - asked_us > kWatchTroubleUs) pause_us = 0;
    if (response.error_code == kafka::ErrorCode::kNone) lock_ms_ = response.lock_ms;
    if (response.has_jobs) {
      stirred_us_ = client.loop().now_us();
      Future<std::size_t> reported(client.loop().executor);
      const std::size_t count = summon(std::make_shared<Summons>(leader, reported.setter()), count_max);
      const Task<std::size_t> serving = wait_for(std::move(reported));
      const std::size_t served = co_await serving;
      count_max = std::clamp<std::size_t>(served == count ? 2 * served : served, 1, kSummonedMax);
      // Other clients were quicker, or the leader cannot give its jobs out now.
      pause_us = served > 0 || count == 0 ? 0 : std::min(2 * pause_us + 10, kWatchTroubleUs);
      if (pause_us > kMillisecondUs) co_await client.loop().pause(pause_us);
    }
    co_await check_jobs(client, name_, first_error(response), action);
  }
}

// Names the workers whose takes wait here, so that the leader lists them and refuses to delete their group.
Task<> JobWatch::show_workers_at(Client& client, std::int32_t leader, kafka::TakeJobsRequest request) {
  request.max_wait_ms = 0;
  bool may_be_queue = name_.group == name_.topic;
  bool reads_takers = false;
  while (true) {
    co_await client.loop().pause(metadata::kSubscriberAsksMs * kMillisecondUs);
    std::set<std::string> workers;
    for (const Place& place : waiters_) workers.insert(place.waiter->worker);
    if (may_be_queue && !workers.empty()) {
      const auto finding = rules_of_topic(client, name_.topic);
      const auto rules = co_await attempt(finding);
      // Nobody can delete the own group of a queue.
      if (rules && rules->has_value()) co_return;
      may_be_queue = !rules;
    }
    for (const std::string& worker : workers) {
      const Receipt take =
          new_take({}, {.taker = {.kind = Taker::Kind::kHttp, .name = worker}}, reads_takers);
      request.member_id = take.member;
      request.taker = take.sent_taker();
      const auto asking = client.call(leader, request);
      const auto answer = co_await attempt(asking);
      // The watch at this leader has the same failure, and deals with it.
      if (!answer) break;
      reads_takers = answer->reads_takers;
    }
  }
}

std::size_t JobWatch::summon(const std::shared_ptr<Summons>& summons, std::size_t count_max) {
  std::size_t count = 0;
  for (auto at = waiters_.begin(); at != waiters_.end() && count < count_max; ++at) {
    if (!at->waiter->wake) continue;
    at->waiter->woken = {at->watch, summons};
    std::exchange(at->waiter->wake, nullptr)(true);
    ++count;
  }
  return count;
}

void JobWatch::fail_all(const Problem& problem) {
  for (const Place& place : waiters_) {
    if (!place.waiter->wake) continue;
    place.waiter->problem = problem;
    std::exchange(place.waiter->wake, nullptr)(true);
  }
}

}  // namespace kontiki::kafka_client

// Takers of jobs.h. A take asks the leaders of its queues one after the other, so that it never gets too much. If none has a
// job, it waits at the queues' watches, and asks only the leader to which one of them sends it. If there is only one
// leader to ask, the oldest take waits there (front_takes.h).

#include "kafka_client/taking/jobs.h"

#include "kafka_client/jobs/new_group.h"
#include "kafka_client/taking/busy_workers.h"
#include "kafka_client/taking/front_takes.h"
#include "kafka_client/taking/job_errors.h"
#include "kafka_client/taking/job_protocol.h"
#include "kafka_client/taking/job_watch.h"
#include "kafka_client/taking/joined_calls.h"
#include "kafka_client/taking/lost_takes.h"
#include "kafka_client/taking/riding_verdicts.h"
#include "kafka_client/taking/take_turns.h"
#include "kafka_client/taking/taken.h"
#include "kafka_client/taking/tether.h"
#include "metadata/subscriptions.h"
#include "metadata/types.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// A take asks a leader that has jobs and gives none for so long. A queue with priorities may hold it for 2 s.
constexpr std::int64_t kBacklogUs = 2'200 * kMillisecondUs;
constexpr std::int64_t kGapsUs = 10 * kSecondUs;  // for which a take passes over compacted offsets
constexpr std::int64_t kSessionTurnMs = 50;       // without a watch, a take waits at one leader at a time
constexpr std::int64_t kJoiningWaitMsMin = 1000;  // a shorter wait could end before a watch has told of a job
// A take at a leader asks again after this time. So it learns of new partitions, and the leader lists its worker.
constexpr std::int64_t kAtLeaderMs = metadata::kSubscriberAsksMs;
constexpr std::int64_t kHeldBackMsMin = 250;  // for which jobs wait for the verdicts of their call
constexpr std::size_t kNotedQueuesMax = 10'000;

Outcome<> check_wanted(const Wanted& wanted) {
  const auto weighed =
      std::ranges::count_if(wanted.queues, [](const Wanted::Queue& one) { return one.weight > 0; });
  if (wanted.queues.empty()) return refuse(Code::kBadRequest, "Name a queue to take from.");
  if (weighed != 0 && weighed != std::ssize(wanted.queues))
    return refuse(Code::kBadRequest, "Give a weight to all queues, or to none.");
  const std::int64_t jobs = std::int64_t{wanted.jobs_max} + wanted.prefetch;
  if (wanted.jobs_max < 0 || wanted.prefetch < 0 || jobs < 1 || jobs > kJobsAtOnceMax)
    return refuse(Code::kBadRequest, fmt::format("Take 1 to {} jobs at once.", kJobsAtOnceMax));
  if (wanted.lock_ms && (*wanted.lock_ms < 0 || *wanted.lock_ms > kLockMsMax))
    return refuse(Code::kBadRequest, "A lock lasts 12 hours at most.");
  return {};
}

std::int64_t wait_us_of(const Wanted& wanted) {
  return wanted.jobs_max == 0 ? 0 : wanted.wait_ms * kMillisecondUs;
}

Taker taker_for(const Wanted& wanted, bool expects_no_results) {
  if (wanted.tether == nullptr)
    return {Taker::Kind::kHttp, wanted.has_spare_try, expects_no_results, wanted.worker};
  return {.kind = Taker::Kind::kTethered,
          .expects_no_results = expects_no_results,
          .name = wanted.tether->member()};
}

// The leader has answered with GROUP_ID_NOT_FOUND.
std::string warning_of_deleted_group(const QueueName& name, const kafka::TakeJobsResponse& response) {
  if (response.partitions.empty()) return "";
  return fmt::format(
      "The share group '{}' was deleted, and this take has created it again. So messages of the topic '{}' "
      "may run a second time, or be skipped if the group starts at the end.",
      name.group, name.topic);
}

// Of several places that a take asks: the search ends at jobs, at a job that needs a slot, or at a lasting Problem.
// It fails only if none answers.
class Search {
 public:
  bool ends_with(Outcome<Taken> taken) {
    const bool is_final = taken ? taken->has_more() || taken->needs_slot() : !taken.error().passes();
    if (is_final || !best_) best_ = std::move(taken);
    return is_final;
  }
  Outcome<Taken> result() && { return std::move(best_); }

 private:
  Outcome<Taken> best_ = unexpected(check(kafka::ErrorCode::kLeaderNotAvailable, "take jobs").error());
};

}  // namespace

unexpected<Problem> stopping() {
  return refuse(Code::kUnavailable, "This broker is stopping. Try again, or use another broker.");
}

class Takers::State {
 public:
  explicit State(const Loop& loop)
      : loop_(loop),
        turns_(static_cast<std::uint64_t>(loop.now_us())),
        front_(loop, [this](const WatchKey& key) { return call_up(key); }),
        joined_(loop, [this](const ClientRef& client, const JobCall& call) { return send(client, call); }) {}

  Task<Rulings> settle_joined(ClientRef client, const QueueName& queue,
                              const std::vector<Verdict>& verdicts) {
    const JobCall call{queue, verdicts};
    const Task<Settled> settling = joined_.run(client, call);
    Settled settled = co_await settling;
    co_return std::move(settled.rulings);
  }

  Task<Settled> settle_and_take(ClientRef client, const QueueName& queue,
                                const std::vector<Verdict>& verdicts, const Wanted& wanted) {
    co_await check_wanted(wanted);
    const std::int64_t deadline_us = loop_.now_us() + wait_us_of(wanted);
    Settled settled;
    if (!verdicts.empty()) {
      // The verdicts go first if the take may fail, or would wait behind others.
      bool takes = protocol_for(wanted).can_watch() && !lock_while_idle(*client, wanted);
      for (std::size_t i = 1; takes && i < wanted.queues.size(); ++i) {
        const Task<TopicRef> finding = client->topic(wanted.queues[i].name.topic);
        const Outcome<TopicRef> found = co_await attempt(finding);
        takes = found.has_value();
      }
      const JobCall call{queue, verdicts, takes ? &wanted : nullptr};
      const Task<Settled> settling = joined_.run(client, call);
      settled = co_await settling;
      const auto is_open = [](const Outcome<Ruling>& one) { return !one && one.error().passes(); };
      if (!settled.taken || settled.taken->has_more() || std::ranges::any_of(settled.rulings, is_open) ||
          (takes && wanted.jobs_max == 0))
        co_return settled;
    }
    const Task<Taken> taking = take(client, wanted, deadline_us);
    settled.taken = co_await attempt(taking);
    co_return settled;
  }

  Task<Taken> take(ClientRef client, const Wanted& wanted, std::optional<std::int64_t> until_us = {}) {
    co_await check_wanted(wanted);
    const std::int64_t deadline_us = until_us.value_or(loop_.now_us() + wait_us_of(wanted));
    // A queue behind one with a backlog would not be looked at.
    for (std::size_t i = 0; i < wanted.queues.size() && wanted.queues.size() > 1; ++i) {
      auto find = [&] { return client->topic(wanted.queues[i].name.topic); };
      co_await client->insist(find);
    }
    if (!protocol_for(wanted).can_watch()) co_return co_await take_in_turns(client, wanted, deadline_us);

    FrontTakes::Place place(front_);
    const Task<bool> looking = may_wait_at_leader(*client, wanted, deadline_us);
    if (co_await looking) place.claim({client.get(), wanted.queues.front().name}, false);
    // A named worker also asks an idle queue, so that the leaders list it.
    const std::optional<std::int32_t> idle_lock_ms =
        wanted.worker.empty() && !place.is_held() ? lock_while_idle(*client, wanted) : std::nullopt;
    Taken taken(idle_lock_ms.value_or(0));
    if (!idle_lock_ms) {
      const JobCall call{wanted.queues.front().name, no_verdicts_, &wanted,
                         place.is_held() ? deadline_us : 0};
      const Task<Settled> asking = joined_.run(client, call);
      Settled first = co_await asking;
      taken = co_await std::move(first.taken);
    }
    if (taken.has_more()) co_return taken;
    const Task<Taken> waiting = wait_for_jobs(client, wanted, deadline_us, place, std::move(taken));
    co_return co_await waiting;
  }

  void stop() {
    is_stopped_ = true;
    front_.end_waits();
    for (const auto& [key, watch] : watches_) watch->fail_all(stopping().error());
  }
  std::string next_warning(const Client& client, const QueueName& queue) {
    if (warnings_.empty()) return "";
    auto found = warnings_.extract(WatchKey(&client, queue));
    return found ? std::move(found.mapped()) : "";
  }
  bool has_lost_takes() const { return !lost_.is_empty(); }
  LostTakes& lost_takes() { return lost_; }

 private:
  using WatchKey = QueueOfClient;

  static JobProtocol& protocol_for(const Wanted& wanted) {
    return wanted.protocol != nullptr ? *wanted.protocol : own_requests();
  }

  // The first round of a take, or a settlement, or both.
  Task<Settled> send(const ClientRef& client, const JobCall& call) {
    Settled settled;
    if (call.wanted == nullptr) {
      settled.rulings = co_await kafka_client::settle(*client, call.queue, call.verdicts);
      co_return settled;
    }
    RidingVerdicts riding(*client, call.queue, call.verdicts);
    Wanted wanted = *call.wanted;
    if (!call.verdicts.empty()) wanted.riding = &riding;
    auto round = [&] {
      return call.deadline_us > loop_.now_us() ? wait_at_leader(client, wanted, call.deadline_us)
                                               : take_from_any(client, wanted, 0);
    };
    const Task<Taken> taking = client->insist(round);
    settled.taken = co_await attempt(taking);
    if (call.verdicts.empty()) co_return settled;
    std::optional<std::int64_t> patience_us;
    if (settled.taken && settled.taken->has_more())
      patience_us = std::max<std::int64_t>(settled.taken->lock_ms() / 4, kHeldBackMsMin) * kMillisecondUs;
    const Task<Rulings> ruling = riding.rulings(patience_us);
    settled.rulings = co_await ruling;
    co_return settled;
  }

  // `taken` has no jobs, and is the result if none comes.
  Task<Taken> wait_for_jobs(const ClientRef& client, const Wanted& wanted, std::int64_t deadline_us,
                            FrontTakes::Place& place, Taken taken) {
    bool is_called_up = false;
    while (!taken.has_more() && loop_.now_us() < deadline_us) {
      if (is_stopped_) co_await stopping();
      const Task<bool> looking = may_wait_at_leader(*client, wanted, deadline_us);
      const bool may_move_up = co_await looking;
      if (may_move_up) place.claim({client.get(), wanted.queues.front().name}, is_called_up);
      is_called_up = false;
      if (may_move_up && place.is_held()) {
        const Task<Taken> taking = wait_at_leader(client, wanted, deadline_us);
        Outcome<Taken> outcome = co_await attempt(taking);
        if (outcome || !outcome.error().passes() || is_stopped_) {
          taken = co_await std::move(outcome);
          continue;
        }
      }
      // The watch follows a change of leaders. The take keeps its place meanwhile, so that no other one fails as it did.
      const std::int64_t until_us = place.is_held()
                                        ? std::min(deadline_us, loop_.now_us() + kAtLeaderMs * kMillisecondUs)
                                        : deadline_us;
      const auto watches = watches_of(*client, wanted);
      JobWatch::Woken woken = co_await JobWatch::wait(client, watches, wanted.worker, until_us, may_move_up);
      is_called_up = woken.is_called_up;
      if (woken.summons == nullptr) continue;
      const Task<Taken> taking = take_from(client, wanted, woken.watch, woken.summons->leader, 0);
      Outcome<Taken> outcome = co_await attempt(taking);
      if (outcome && outcome->has_more()) ++woken.summons->served;
      woken.summons.reset();
      if (outcome || !outcome.error().passes()) taken = co_await std::move(outcome);
    }
    co_return taken;
  }

  // A take that waited at several leaders could get too many jobs.
  Task<bool> may_wait_at_leader(Client& client, const Wanted& wanted, std::int64_t deadline_us) {
    if (wanted.queues.size() != 1 || loop_.now_us() >= deadline_us) co_return false;
    const Task<TopicRef> finding = client.topic(wanted.queues.front().name.topic);
    const Outcome<TopicRef> topic = co_await attempt(finding);  // the take reports a failure
    co_return topic&& has_one_leader(**topic);
  }

  Task<Taken> wait_at_leader(const ClientRef& client, const Wanted& wanted, std::int64_t deadline_us) {
    const std::int64_t wait_ms =
        std::clamp<std::int64_t>((deadline_us - loop_.now_us() - 1) / kMillisecondUs + 1, 0, kAtLeaderMs);
    const WatchKey key(client.get(), wanted.queues.front().name);
    const auto waiting = front_.wait(key, take_from_any(client, wanted, wait_ms));
    std::optional<Taken> taken = co_await waiting;
    if (!taken) co_await stopping();
    co_return std::move(*taken);
  }

  bool call_up(const WatchKey& key) {
    const auto watch = watches_.find(key);
    return watch != watches_.end() && watch->second->call_up();
  }

  // The lock time of the take, if other takes wait at all its queues. Then it joins them without asking the leaders.
  std::optional<std::int32_t> lock_while_idle(const Client& client, const Wanted& wanted) const {
    if (wait_us_of(wanted) < kJoiningWaitMsMin * kMillisecondUs) return std::nullopt;
    std::optional<std::int32_t> lock_ms;
    for (const Wanted::Queue& queue : wanted.queues) {
      const auto watch = watches_.find({&client, queue.name});
      if (watch == watches_.end() || !watch->second->is_idle(loop_.now_us())) return std::nullopt;
      lock_ms = wanted.lock_ms.value_or(watch->second->lock_ms());
    }
    return lock_ms;
  }

  std::vector<std::shared_ptr<JobWatch>> watches_of(const Client& client, const Wanted& wanted) {
    std::vector<std::shared_ptr<JobWatch>> all;
    for (const Wanted::Queue& queue : wanted.queues) {
      const WatchKey key(&client, queue.name);
      if (!watches_.contains(key)) {
        std::erase_if(watches_, [](const auto& one) {
          return !one.second->is_running() && one.second.use_count() == 1;
        });
        watches_[key] = std::make_shared<JobWatch>(loop_, queue.name);
      }
      all.push_back(watches_[key]);
    }
    return all;
  }

  Task<Taken> take_in_turns(const ClientRef& client, const Wanted& wanted, std::int64_t deadline_us) {
    std::int64_t wait_ms = 0;
    auto round = [&] { return take_from_any(client, wanted, wait_ms); };
    while (true) {
      Taken taken = co_await client->insist(round);
      wait_ms = std::min((deadline_us - loop_.now_us()) / kMillisecondUs, kSessionTurnMs);
      if (taken.has_more() || wait_ms <= 0) co_return taken;
    }
  }

  Task<Taken> take_from_any(const ClientRef& client, const Wanted& wanted, std::int64_t wait_ms) {
    const std::vector<std::size_t> order = turns_.order_of(wanted.queues);
    Search search;
    for (const std::size_t queue : order) {
      const Task<Taken> taking = take_from(client, wanted, queue, -1, wait_ms);
      Outcome<Taken> taken = co_await attempt(taking);
      if (search.ends_with(std::move(taken))) break;
    }
    Outcome<Taken> result = std::move(search).result();
    co_return co_await std::move(result);
  }

  // `only_leader`: -1 for all of them.
  Task<Taken> take_from(const ClientRef& client, const Wanted& wanted, std::size_t queue,
                        std::int32_t only_leader, std::int64_t wait_ms) {
    const QueueName& name = wanted.queues[queue].name;
    const TopicRef topic = co_await client->topic(name.topic);
    const std::size_t turn = turns_.next_turn(name);
    const Led led = leaders_in_turn(*topic, turn);
    const bool may_wait =
        !protocol_for(wanted).can_watch() || has_one_leader(*topic);  // that may have changed
    Search search;
    for (const auto& one : led) {
      if (only_leader >= 0 && one.first != only_leader) continue;
      const kafka::TakeJobsRequest request{
          .group_id = name.group,
          .topic_id = topic->topic_id,
          .partitions = one.second,
          .may_begin = false,
          .max_wait_ms = static_cast<std::int32_t>(may_wait ? wait_ms : 0),
          .max_records = wanted.jobs_max,
          .max_bytes = static_cast<std::int32_t>(std::clamp<std::size_t>(wanted.bytes_max, 1, INT32_MAX)),
          .lock_ms = wanted.lock_ms.value_or(-1),
          .several_of_a_key = wanted.takes_several_of_a_key,
          .isolates_suspects = wanted.isolates_suspects,
          .prefetch = wanted.prefetch};
      const Task<Taken> taking = take_at(client, wanted, queue, *topic, one.first, request);
      Outcome<Taken> taken = co_await attempt(taking);
      if (!taken) client->forget_topics();
      if (taken && taken->needs_slot() && !taken->has_more()) turns_.keep_turn(name, turn);
      if (search.ends_with(std::move(taken))) break;
    }
    Outcome<Taken> result = std::move(search).result();
    co_return co_await std::move(result);
  }

  Task<Taken> take_at(const ClientRef& client, const Wanted& wanted, std::size_t queue,
                      const kafka::MetadataResponse::Topic& topic, std::int32_t leader,
                      const kafka::TakeJobsRequest& first) {
    const QueueName& name = wanted.queues[queue].name;
    const std::int64_t since_us = loop_.now_us();
    kafka::TakeJobsRequest request = first;
    while (true) {
      co_await client->answers().wait_while_overdrawn();
      if (is_stopped_) co_await stopping();
      JobProtocol& protocol = protocol_for(wanted);
      kafka::TakeJobsRequest sent = request;
      sent.max_wait_ms -= static_cast<std::int32_t>(
          std::min<std::int64_t>((loop_.now_us() - since_us) / kMillisecondUs, sent.max_wait_ms));
      const bool expects_no_results = name.group == name.topic && !with_results_.contains(name.topic);
      const Receipt take = new_take(
          wanted.tether != nullptr ? wanted.tether->next_take_digits() : random_take_digits(),
          {taker_for(wanted, expects_no_results), marks_of(name.group, topic.topic_id)}, reads_takers_);
      sent.member_id = take.member;
      sent.taker = take.sent_taker();
      if (wanted.riding != nullptr) wanted.riding->board(topic, leader, sent);
      std::optional<LostTakes::Open> open;
      if (protocol.gives_back()) open.emplace(lost_, client, name, take, sent.partitions);
      const Task<JobProtocol::Answer> asking = protocol.take(*client, leader, wanted, take, std::move(sent));
      const JobProtocol::Answer answer = co_await asking;
      const kafka::TakeJobsResponse& response = answer.response;
      reads_takers_ = response.reads_takers;
      if (open) open->answered(response);
      if (wanted.riding != nullptr) wanted.riding->alight(response);
      if (response.error_code == kafka::ErrorCode::kGroupIdNotFound && !request.may_begin) {
        co_await prepare_group(*client, name);
        std::string warning = warning_of_deleted_group(name, response);
        if (warnings_.size() >= kNotedQueuesMax) warnings_.clear();
        if (!warning.empty()) warnings_[{client.get(), name}] = std::move(warning);
        request.may_begin = true;
        continue;
      }
      note_results(name, response);
      // The leader gives no job to such a take while the queue keeps results.
      if (expects_no_results && response.keeps_results && response.has_jobs && response.partitions.empty())
        continue;
      Taken taken(queue, name, protocol, answer);
      if (taken.has_more() && wanted.queues.size() > 1)
        busy_.note_jobs(client, wanted, queue, taker_for(wanted, false));
      if (taken.has_more()) co_return taken;
      const bool had_gaps = taken.has_leftovers();
      // Below feature level 13 nothing is prefetched, and a leader of the release before refuses a take without slots.
      if (wanted.jobs_max == 0 && !reads_takers_ && response.error_code == kafka::ErrorCode::kInvalidRequest)
        co_return taken;
      co_await taken.settle_leftovers(*client);
      co_await check_take(*client, name, first_error(response),
                          fmt::format("take jobs of the topic '{}'", name.topic));
      const std::int64_t spent_us = loop_.now_us() - since_us;
      const bool has_backlog = response.has_jobs && wanted.jobs_max > 0;
      if (spent_us >= (had_gaps ? kGapsUs : has_backlog ? kBacklogUs : 0)) co_return taken;
      if (!had_gaps) co_await loop_.pause(std::min(spent_us / 4, 50 * kMillisecondUs));
    }
  }

  void note_results(const QueueName& name, const kafka::TakeJobsResponse& response) {
    if (name.group != name.topic || response.error_code != kafka::ErrorCode::kNone) return;
    if (with_results_.size() >= kNotedQueuesMax) with_results_.clear();
    if (response.keeps_results)
      with_results_.insert(name.topic);
    else
      with_results_.erase(name.topic);
  }

  const Loop& loop_;
  TakeTurns turns_;
  bool is_stopped_ = false;
  bool reads_takers_ = false;  // as the last answer of a leader has said
  // The queues that kept results at their last take. It is emptied when it reaches kNotedQueuesMax.
  std::set<std::string> with_results_;
  // A watch that runs keeps its client. Those that have ended go when a new one is made.
  std::map<WatchKey, std::shared_ptr<JobWatch>> watches_;
  FrontTakes front_;
  // It is emptied when it reaches kNotedQueuesMax.
  std::map<WatchKey, std::string> warnings_;
  const std::vector<Verdict> no_verdicts_;
  BusyWorkers busy_;
  LostTakes lost_;
  JoinedCalls joined_;
};

Takers::Takers(const Loop& loop) : state_(std::make_unique<State>(loop)) {}

Takers::~Takers() = default;

Task<Taken> Takers::take_packed(ClientRef client, const Wanted& wanted) {
  return state_->take(std::move(client), wanted);
}

Task<Jobs> Takers::take(ClientRef client, const Wanted& wanted) {
  const Task<Taken> taking = take_packed(client, wanted);
  Taken taken = co_await taking;
  const Task<Jobs> unpacking = unpack_jobs(*client, std::move(taken));
  co_return co_await unpacking;
}

Task<Rulings> Takers::settle(ClientRef client, const QueueName& queue, const std::vector<Verdict>& verdicts) {
  return state_->settle_joined(std::move(client), queue, verdicts);
}

Task<Settled> Takers::settle_and_take(ClientRef client, const QueueName& queue,
                                      const std::vector<Verdict>& verdicts, const Wanted& wanted) {
  return state_->settle_and_take(std::move(client), queue, verdicts, wanted);
}

UnsentJobs Takers::pass_on(ClientRef client, const Taken& taken) {
  return state_->lost_takes().pass_on(std::move(client), taken);
}

std::string Takers::next_warning(const Client& client, const QueueName& queue) {
  return state_->next_warning(client, queue);
}

void Takers::stop() {
  state_->stop();
}

bool Takers::has_lost_takes() const {
  return state_->has_lost_takes();
}

Task<Jobs> unpack_jobs(Client& client, Taken taken) {
  Jobs jobs{taken.queue(), taken.lock_ms()};
  while (taken.has_more())
    for (Job& job : taken.unpack_next(client.answers().bytes_max())) jobs.jobs.push_back(std::move(job));
  co_await taken.settle_leftovers(client);
  co_return jobs;
}

}  // namespace kontiki::kafka_client

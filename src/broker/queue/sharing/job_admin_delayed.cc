// JobAdmin: the cancellation of delayed jobs, and the jobs of a restore.

#include "broker/queue/sharing/job_admin.h"
#include "broker/replicas/partition_host.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

bool is_with_nobody(share::State state) {
  return state == share::State::kAvailable || state == share::State::kBackingOff ||
         state == share::State::kParked;
}

bool is_undelivered(const share::Window* window, Offset job) {
  if (window == nullptr) return false;
  const share::Part part = window->part_from(job);
  return is_with_nobody(part.state) && part.deliveries == 0;
}

// A mirror sends a whole page again when one of its jobs changes. The others must not fill the log.
bool has_already(const share::Window& window, const share::Part& part, std::int64_t wall_ms) {
  constexpr std::int64_t kSameEndMs = 100;
  const share::Part before = window.part_from(part.first);
  if (before.state != part.state || before.deliveries != part.deliveries) return false;
  if (part.state == share::State::kBackingOff)
    return std::abs(window.find(part.first)->second.ends_ms - wall_ms - part.wait_ms) <= kSameEndMs;
  return part.deliveries > 0 || (part.first == part.last && window.rank_of(part.first).is_given());
}

}  // namespace

bool JobAdmin::has_delayed(const std::vector<Offset>& jobs) const {
  return std::ranges::any_of(
      jobs, [this](Offset job) { return is_undelivered(log_.window(host_.name().topic), job); });
}

bool JobAdmin::is_cancelling(std::optional<std::int64_t> token) const {
  return token ? *token != 0 && cancelling_.contains(*token) : !cancelling_.empty();
}

bool JobAdmin::cancel_jobs(partition::CancelRecords cancel, const std::vector<Offset>& jobs,
                           std::move_only_function<void(ErrorCode, std::size_t)> done) {
  if (!log_.may_decide()) {
    done(ErrorCode::kRequestTimedOut, 0);
    return false;
  }
  std::vector<Offset> delayed = jobs;
  std::erase_if(delayed,
                [this](Offset job) { return !is_undelivered(log_.window(host_.name().topic), job); });
  partition::CancelJobs command{std::move(cancel), host_.log_start(), {}};
  for (const Offset job : delayed) command.cancel.records.push_back({0, job, 0});
  for (const auto& [group, known] : log_.live().windows()) {
    share::Change change{.group = group, .start = {}, .lock = {}, .parts = {}};
    for (const Offset job : delayed)
      if (is_with_nobody(known.part_from(job).state))
        share::append(change.parts, {job, job, share::State::kFinished});
    if (!change.is_empty()) command.changes.push_back(std::move(change));
  }
  auto committed = [this, token = cancelling_.insert(command.cancel.token),
                    count = command.cancel.records.size(),
                    answer_to = std::move(done)](ErrorCode error) mutable {
    cancelling_.erase(token);
    answer_to(error, error == ErrorCode::kNone ? count : 0);
  };
  log_.propose(partition::encode(command), command.changes, std::move(committed));
  index_upkeep_.tend_in(0);
  return !log_.is_astray();
}

void JobAdmin::set_jobs(const std::string& group, std::vector<share::Part> parts, ShareCommitted done,
                        std::map<Offset, share::Rank> ranks) {
  const auto is_sound = [this](const share::Part& part) {
    const bool has_state =
        part.state == share::State::kFinished ? part.deliveries == 0 : is_with_nobody(part.state);
    return has_state && part.state != share::State::kParked && part.first >= Offset(0) &&
           part.first <= part.last && part.last < host_.partition().high_watermark() &&
           part.deliveries >= 0 &&
           (part.state == share::State::kBackingOff ? part.wait_ms >= 0 : part.wait_ms == 0);
  };
  // A job whose place lies beyond the log would wait for further jobs.
  const auto is_beyond = [this](const auto& one) {
    return one.second.place > host_.partition().high_watermark();
  };
  if (parts.size() > kSetPartsMax || std::ranges::any_of(ranks, is_beyond) ||
      !std::ranges::all_of(parts, is_sound))
    return done(ErrorCode::kInvalidRequest);
  const share::Window* known = log_.window(group);
  if (known == nullptr) starts_.begin(group);
  if (known == nullptr || !log_.may_decide() || !log_.live().has_room_for(parts))
    return done(ErrorCode::kRequestTimedOut);
  share::Change change{.group = group, .start = {}, .lock = {}, .parts = {}};
  std::vector<Offset> parked;  // a job that stays needs its key, which only its row has
  std::vector<share::Change::Ranked> given;
  for (const share::Part& wanted : parts)
    for (Offset at = wanted.first; at <= wanted.last && parked.size() < kSetPartsMax;) {
      share::Part part = wanted;
      const share::Part before = known->part_from(at);
      part.first = at;
      part.last = std::min(before.last, wanted.last);
      const bool is_parked = before.state == share::State::kParked;
      const bool needs_rows = is_parked && wanted.state != share::State::kFinished;
      // Millions of parked jobs may lie between finished ones. One part finishes them all.
      if (is_parked && !needs_rows) part.last = std::min(known->next_in_memory(at) - 1, wanted.last);
      for (; needs_rows && at <= part.last; ++at) parked.push_back(at);
      if (is_with_nobody(before.state) && !needs_rows) {
        if (!has_already(*known, part, shard_.clock().wall_ms())) share::append(change.parts, part);
        if (const auto rank = ranks.find(at); rank != ranks.end() && known->rank_of(at) != rank->second)
          given.push_back({at, rank->second});
      }
      at = part.last + 1;
    }
  journal_.finish_unseen(change);
  if (log_.is_astray()) return done(ErrorCode::kNotLeaderOrFollower);
  end_restored_delays(change);
  std::erase_if(change.ranks, [&](const auto& own) { return ranks.contains(own.offset); });
  change.ranks.insert(change.ranks.end(), given.begin(), given.end());
  locks_.take_on(change);
  if (parked.empty()) return log_.settle(std::move(change), std::move(done));
  // The next round begins at the first parked job, so the memory never has to hold all jobs of the request.
  log_.propose_staged(std::move(change));
  std::erase_if(parts, [&](const share::Part& part) { return part.last < parked.front(); });
  parts.front().first = std::max(parts.front().first, parked.front());
  index_upkeep_.parking().await_rows(group, std::move(parked),
                                     [this, group, rest = std::move(parts), places = std::move(ranks),
                                      answer_to = std::move(done)](bool may) mutable {
                                       may ? set_jobs(group, std::move(rest), std::move(answer_to),
                                                      std::move(places))
                                           : answer_to(ErrorCode::kRequestTimedOut);
                                     });
}

}  // namespace kontiki::broker

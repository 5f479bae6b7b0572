#include "multiraft/loss/newest_copies.h"

#include "base/log.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <variant>

namespace kontiki::multiraft {
namespace {

// Every voter that runs campaigns several times within this time.
constexpr std::int64_t kCopyCampaignsUs = 10'000'000;

// The entries that open terms do not count. Brokers that stop one after the other differ in those.
bool ends_elsewhere(const raft::Core& core, Term term, Index last) {
  const auto terms =
      std::ranges::count_if(core.trail(), [term](const raft::TermRun& run) { return run.term > term; });
  return core.last_index() > last + static_cast<std::uint64_t>(terms) || core.term_at(last) != term;
}

}  // namespace

NewestCopies::NewestCopies(ShardParts& shard, env::Task on_mixed)
    : shard_(shard), started_us_(shard.clock.monotonic_us()), on_mixed_(std::move(on_mixed)) {}

void NewestCopies::add(LogId id) {
  elections_[id] = {.added_us = shard_.clock.monotonic_us()};
}

bool NewestCopies::withholds(const Replica& replica, const raft::Message& message) {
  const auto found = elections_.find(replica.id());
  if (found == elections_.end()) return false;
  const raft::Core& core = replica.core();
  const bool is_from_leader =
      std::holds_alternative<raft::AppendRequest>(message.body) && message.term >= core.term();
  if (is_from_leader || core.leader() != kNoNode) {
    elections_.erase(found);
    return false;
  }

  Election& election = found->second;
  const bool is_from_voter = message.from != core.self() && core.configuration().is_voter(message.from);
  if (const auto* request = std::get_if<raft::VoteRequest>(&message.body)) {
    const LogEnd end(request->last_term, request->last_index);
    if (is_from_voter) election.ends[message.from] = end;
    return !may_elect(replica, election, end);
  }
  const auto* reply = std::get_if<raft::AppendReply>(&message.body);
  if (reply != nullptr && reply->doubt != 0 && is_from_voter) election.ends[message.from] = std::nullopt;

  // The candidate waits too, because the wait of its voter may be over.
  const auto* vote = std::get_if<raft::VoteReply>(&message.body);
  if (vote == nullptr || !vote->granted) return false;
  const LogEnd own(core.term_at(core.last_index()).value_or(Term()), core.last_index());
  if (!may_elect(replica, election, own)) return true;
  report_if_mixed(replica, election);
  return false;
}

bool NewestCopies::has_heard_all(const raft::Core& core, const Election& election) {
  const auto is_heard = [&](NodeId voter) { return voter == core.self() || election.ends.contains(voter); };
  return std::ranges::all_of(core.configuration().voters, is_heard) &&
         std::ranges::all_of(core.configuration().outgoing, is_heard);
}

bool NewestCopies::may_elect(const Replica& replica, const Election& election, LogEnd candidate) {
  const std::int64_t now_us = shard_.clock.monotonic_us();
  const std::int64_t heard_by_us = election.added_us + kCopyCampaignsUs;
  const std::int64_t left_us = std::max(started_us_ + kWaitUs, heard_by_us) - now_us;
  if (left_us > 0 && !has_heard_all(replica.core(), election)) {
    if (now_us >= heard_by_us && !std::exchange(has_logged_wait_, true))
      log(LogLevel::kWarning,
          "{} waits for the copies of all its brokers, to go on from the newest one. Start the other brokers. In {} s "
          "it goes on without them.",
          replica.state.machine.log_name(), left_us / 1'000'000);
    return false;
  }
  // The broker with the newest copy may have stopped for good.
  return left_us < -kCopyCampaignsUs ||
         std::ranges::none_of(election.ends, [&](const auto& one) { return one.second > candidate; });
}

// The next leader reports, before it makes the copies equal.
void NewestCopies::report_if_mixed(const Replica& replica, const Election& election) {
  if (!on_mixed_) return;
  const auto differs = [&](const auto& one) {
    return one.second && ends_elsewhere(replica.core(), one.second->first, one.second->second);
  };
  const bool has_all = has_heard_all(replica.core(), election);
  if (has_all && std::ranges::none_of(election.ends, differs)) return;
  log(LogLevel::kWarning, "{} goes on from the copy on this broker. The copy of another broker {}.",
      replica.state.machine.log_name(), has_all ? "ends at another entry" : "is missing, and may be newer");
  std::exchange(on_mixed_, nullptr)();
}

}  // namespace kontiki::multiraft

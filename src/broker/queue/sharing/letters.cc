#include "broker/queue/sharing/letters.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "share/open_offsets.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

}  // namespace

bool Letters::propose_plan(const partition::MovePlan& plan) {
  const share::Window* window = log_.window(plan.group);
  const auto is_there = [&](const share::Part& part) {
    if (window == nullptr) return false;
    const auto at = window->find(part.first);
    return at != window->ranges().end() && at->second.state == share::State::kArchiving &&
           at->second.cause == part.cause && at->second.last >= part.last;
  };
  if (!log_.may_decide() || !std::ranges::all_of(plan.letters, is_there)) return false;
  if (awaits_results(plan.group)) log_.wake_at_next_entry();
  const share::Change change = plan.share_change();
  log_.propose(partition::encode(plan), {&change, 1});
  return !log_.is_astray();
}

kafka::ErrorCode Letters::prepare_redrive(const partition::MovePlan& plan) {
  const share::Window* window = log_.window(plan.group);
  const auto is_open = [&](const share::Part& part) { return share::is_open(window, part.first, part.last); };
  if (!log_.may_decide() || !std::ranges::all_of(plan.sent_back, is_open))
    return kafka::ErrorCode::kRequestTimedOut;
  if (window == nullptr) log_.reset(plan.group, host_.log_start(), [](kafka::ErrorCode) {});
  if (log_.is_astray()) return kafka::ErrorCode::kRequestTimedOut;
  const std::int64_t gaps = share::gaps_made_by(*log_.window(plan.group), plan.sent_back);
  const bool has_room = gaps == 0 || 2 * gaps <= log_.live().room_of(plan.group);
  return has_room ? kafka::ErrorCode::kNone : kafka::ErrorCode::kPolicyViolation;
}

void Letters::drop_letters(const partition::MovePlan& plan, ShareCommitted done) {
  if (!log_.may_decide()) return done(kafka::ErrorCode::kRequestTimedOut);
  log_.propose(plan.share_change(), std::move(done));
}

void Letters::reprieve(const std::string& group) {
  const share::Window* window = log_.window(group);
  if (window != nullptr && log_.may_decide())
    locks_.give_back(group, share::reprieve(*window, rules_of(settings_of(group))));
}

}  // namespace kontiki::broker

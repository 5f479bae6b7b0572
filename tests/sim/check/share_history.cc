#include "sim/check/share_history.h"

#include "partition/command.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::sim {
namespace {

struct State {
  share::State state = share::State::kAvailable;
  int deliveries = 0;
};
using States = std::map<std::int64_t, State>;  // of the records that a group has touched

std::string check_part(const States& states, const share::Part& part, std::int64_t at) {
  using enum share::State;
  const auto known = states.find(at);
  const State before = known == states.end() ? State() : known->second;
  if ((before.state == kFinished || before.state == kArchiving) && part.state != kFinished)
    return "comes back though it was finished";
  if (part.state == kAcquired && before.state == kAcquired) return "is given to a second member";
  if (part.state == kAcquired && part.deliveries != before.deliveries + 1) return "is not counted rightly";
  if (part.deliveries > kShareDeliveriesMax) return "is delivered too often";
  if (part.state == kAcquired && before.state == kBackingOff) return "is delivered during its back-off";
  const bool was_away =
      before.state == kAcquired || (before.state == kBackingOff && part.state == kAvailable);
  if (part.state != kAcquired && part.state != kFinished &&
      (!was_away || part.deliveries != before.deliveries))
    return "is given back though nobody had it, or with another count";
  return {};
}

bool take_letters(States& states, const partition::MovePlan& plan) {
  for (const share::Part& part : plan.letters)
    for (std::int64_t at = part.first.value; at <= part.last.value; ++at)
      if (std::exchange(states[at].state, share::State::kFinished) != share::State::kArchiving) return false;
  return true;
}

}  // namespace

void ShareHistory::ending(const std::string& group, const PartitionKey& key, std::int64_t offset) {
  ending_.emplace(group, key, offset);
}

void ShareHistory::ended(const std::string& group, const PartitionKey& key, std::int64_t offset) {
  ended_.emplace(Record{group, key, offset}, ++now_);
}

std::string ShareHistory::delivered(const std::string& group, const PartitionKey& key, std::int64_t offset,
                                    int count, Moment asked) {
  ++deliveries_;
  const Record record{group, key, offset};
  const auto end = ended_.find(record);
  if (end != ended_.end() && end->second <= asked)
    return fmt::format("{}: offset {} comes to group {} again, though it was accepted or rejected",
                       key.text(), offset, group);
  Delivery& newest = newest_[record];
  // Of two answers under way at a time either may have been decided first.
  const bool is_later = newest.at <= asked;
  if (is_later && count <= newest.count)
    return fmt::format("{}: offset {} comes to group {} for the {}th time, after the {}th", key.text(),
                       offset, group, count, newest.count);
  if (count > newest.count) newest = {count, ++now_};
  return {};
}

std::string ShareHistory::judge(const PartitionKey& key, const FoundLog& log) const {
  if (log.start.index != Index(0)) return {};
  std::map<std::string, States> groups;
  std::set<std::int64_t> no_records;
  for (const Entry& entry : log.entries) {
    if (entry.header.kind == EntryKind::kData) {
      const auto batch = RecordBatchView::parse(entry.payload.bytes());
      if (batch && batch->is_control()) no_records.insert(entry.header.base_offset.value);
    }
    if (entry.header.kind != EntryKind::kCommand) continue;
    const auto command = partition::decode(entry.payload.bytes());
    if (const auto* plan = command ? std::get_if<partition::MovePlan>(&*command) : nullptr)
      if (plan->replaces == 0 && !take_letters(groups[plan->group], *plan))
        return fmt::format("{}: entry {} makes a dead letter of a record that is none", key.text(),
                           entry.header.index.value);
    const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
    if (change == nullptr) continue;
    States& states = groups[change->group];
    if (change->kind != share::Change::Kind::kParts) states.clear();
    for (const share::Part& part : change->parts)
      for (std::int64_t at = part.first.value; at <= part.last.value; ++at) {
        const auto complain = [&](std::string_view what) {
          return fmt::format("{}: offset {} {}, in group {} by entry {}", key.text(), at, what, change->group,
                             entry.header.index.value);
        };
        if (const std::string what = check_part(states, part, at); !what.empty()) return complain(what);
        State& state = states[at];
        const bool ends = (part.state == share::State::kFinished || part.state == share::State::kArchiving) &&
                          state.state != share::State::kFinished;
        const bool is_used_up = state.deliveries >= kShareDeliveriesMax || forgetting_.contains(key.topic);
        if (ends && !is_used_up && !no_records.contains(at) && !ending_.contains({change->group, key, at}))
          return complain("ends without a word of its member");
        state = {part.state, part.state == share::State::kFinished ? state.deliveries : part.deliveries};
      }
  }
  return {};
}

}  // namespace kontiki::sim

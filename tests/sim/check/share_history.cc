#include "sim/check/share_history.h"

#include "kafka/dead_letter.h"
#include "model/record_headers.h"
#include "partition/command.h"
#include "share/recent_verdicts.h"
#include "sim/check/job_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::sim {
namespace {

struct State {
  share::State state = share::State::kAvailable;
  int deliveries = 0;
  std::string holder = {};
};
using States = std::map<std::int64_t, State>;  // of the records that a group has touched

std::string check_part(const States& states, const share::Part& part, std::int64_t at,
                       const share::Change& change) {
  const share::Lock& lock = change.lock;
  using enum share::State;
  const auto known = states.find(at);
  const State before = known == states.end() ? State() : known->second;
  if ((before.state == kFinished || before.state == kArchiving) && part.state != kFinished)
    return "comes back though it was finished";
  // A job comes back from a page: see judge_parked_jobs().
  if (change.edit) return before.state == kAcquired ? "is parked while a member has it" : "";
  const bool is_renewed =
      part.state == kAcquired && before.state == kAcquired && before.holder == lock.member;
  if (is_renewed && part.deliveries == before.deliveries) return {};
  // A verdict without a session may be late, extend a lock, or take a delivery back. See judge_takers().
  const bool is_given_back =
      part.state == kAvailable && lock == share::signature_of(lock.member, share::VerdictKind::kGiveBack);
  // The broker also takes back the records of a session that it could not send.
  if ((lock.member.starts_with(kTakerPrefix) || is_given_back) &&
      part.deliveries == before.deliveries - (is_given_back ? 1 : 0) && before.deliveries > 0)
    return {};
  if (part.state == kAcquired && before.state == kAcquired) return "is given to a second member";
  if (part.state == kAcquired && part.deliveries != before.deliveries + 1) return "is not counted rightly";
  if (part.deliveries > kShareDeliveriesMax) return "is delivered too often";
  if (part.state == kAcquired && before.state == kBackingOff) return "is delivered during its back-off";
  const bool was_away = before.state == kAcquired ||
                        (before.state == kBackingOff && part.state == kAvailable) ||
                        part.cause == share::Cause::kExpired;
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

// What a log says of its records.
struct RecordFacts {
  std::set<std::int64_t> no_records;               // control batches, and jobs that are set aside
  std::map<std::int64_t, std::int64_t> expiry_ms;  // of those with a ttl

  void read(const Entry& entry, bool sets_aside) {
    const auto batch = RecordBatchView::parse(entry.payload.bytes());
    if (!batch) return;
    const std::int64_t base = entry.header.base_offset.value;
    if (batch->is_control()) no_records.insert(base);
    batch->for_each([&](const RecordBatchView::Record& record) {
      if (sets_aside && is_set_aside(*batch, record)) no_records.insert(base + record.offset_delta);
      for_each_header(record, [&](const RecordHeader& header) {
        if (header.name == "ttl")
          expiry_ms[base + record.offset_delta] =
              record.timestamp + std::stoll(std::string(as_text(*header.value)));
      });
      return true;
    });
  }
  bool has_expired(std::int64_t offset, Index entry, const Losses& losses) const {
    const auto expiry = expiry_ms.find(offset);
    return expiry != expiry_ms.end() && losses.is_committed_after(entry, expiry->second);
  }
};

// Follows the cuts of a topic with retention.unfinished, beside the replay of its log.
class HeldRecords {
 public:
  explicit HeldRecords(const Losses& losses) : cuts_(losses.cuts()), held_from_(losses.held_from) {}

  // `groups` is the state after the entry `committed`.
  std::string check(const PartitionKey& key, Index committed, std::map<std::string, States>& groups) {
    for (; next_ < cuts_.size() && cuts_[next_].committed <= committed; ++next_)
      for (auto& [group, from] : held_from_)
        for (; from < cuts_[next_].start; ++from)
          if (!cuts_[next_].is_deletion && groups[group][from.value].state != share::State::kFinished)
            return fmt::format(
                "{}: retention takes offset {} after entry {}, and group {} has not finished it", key.text(),
                from.value, cuts_[next_].committed.value, group);
    return {};
  }

 private:
  const std::vector<Losses::Cut>& cuts_;
  std::map<std::string, Offset> held_from_;  // what is below is checked
  std::size_t next_ = 0;
};

// All groups of a run begin at the earliest record.
bool skips_records(const share::Change& change, Offset gone_below) {
  return change.kind == share::Change::Kind::kBegin && change.start > gone_below;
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

std::string ShareHistory::judge(const PartitionKey& key, const FoundLog& log, const Losses& losses) const {
  if (log.start.index != Index(0)) return {};
  std::map<std::string, States> groups;
  RecordFacts records;
  const bool sets_aside = !keeps_jobs_in_place(log);
  HeldRecords held(losses);
  for (const Entry& entry : log.entries) {
    const Index index = entry.header.index;
    if (std::string what = held.check(key, index - 1, groups); !what.empty()) return what;
    if (entry.header.kind == EntryKind::kData) records.read(entry, sets_aside);
    if (entry.header.kind != EntryKind::kCommand) continue;
    const auto command = partition::decode(entry.payload.bytes());
    if (const auto* plan = command ? std::get_if<partition::MovePlan>(&*command) : nullptr)
      if (plan->replaces == 0 && !take_letters(groups[plan->group], *plan))
        return fmt::format("{}: entry {} makes a dead letter of a record that is none", key.text(),
                           entry.header.index.value);
    const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
    // The group of a redrive has no members. MovedRecords judges what it finishes.
    if (change == nullptr || change->group.starts_with(kafka::kRedriveGroupPrefix)) continue;
    const Offset gone_below = losses.gone_below(index);
    if (skips_records(*change, gone_below))
      return fmt::format("{}: group {} begins at {} by entry {}, behind records that are there", key.text(),
                         change->group, change->start.value, index.value);
    States& states = groups[change->group];
    if (change->kind != share::Change::Kind::kParts) states.clear();
    for (const share::Part& part : change->parts)
      for (std::int64_t at = part.first.value; at <= part.last.value; ++at) {
        const auto complain = [&](std::string_view what) {
          return fmt::format("{}: offset {} {}, in group {} by entry {}", key.text(), at, what, change->group,
                             entry.header.index.value);
        };
        if (const std::string what = check_part(states, part, at, *change); !what.empty())
          return complain(what);
        State& state = states[at];
        const bool ends = (part.state == share::State::kFinished || part.state == share::State::kArchiving) &&
                          state.state != share::State::kFinished;
        const bool has_expired = records.has_expired(at, index, losses);
        if (part.cause == share::Cause::kExpired && !has_expired)
          return complain("expires before its ttl is over");
        const bool is_used_up =
            state.deliveries >= kShareDeliveriesMax || at < gone_below.value || has_expired;
        if (ends && !is_used_up && !records.no_records.contains(at) &&
            !ending_.contains({change->group, key, at}))
          return complain("ends without a word of its member");
        state = {part.state, part.state == share::State::kFinished ? state.deliveries : part.deliveries,
                 change->lock.member};
      }
  }
  if (std::string what = held.check(key, Index(log.entries.size()), groups); !what.empty()) return what;
  return judge_takers(key, log);
}

}  // namespace kontiki::sim

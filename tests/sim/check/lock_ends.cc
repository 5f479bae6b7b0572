#include "sim/check/lock_ends.h"

#include "partition/command.h"
#include "share/recent_verdicts.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace kontiki::sim {

void LockEnds::sampled(const PartitionKey& key, Index applied, std::int64_t now_us) {
  auto& samples = samples_[key];
  // The replica that was furthest may have crashed.
  if (!samples.empty()) applied = std::max(applied, samples.rbegin()->first);
  samples.try_emplace(applied, Sample{now_us, now_us}).first->second.last_us = now_us;
}

bool LockEnds::may_have_ended(const PartitionKey& key, const Holder& holder, Index until) const {
  const auto samples = samples_.find(key);
  if (samples == samples_.end()) return true;
  const auto begun = samples->second.lower_bound(holder.since), ended = samples->second.lower_bound(until);
  if (begun == samples->second.begin() || ended == samples->second.end()) return true;
  // Clocks drift by up to 5 %.
  return ended->second.first_us - std::prev(begun)->second.last_us >= holder.lock_us * 9 / 10;
}

std::string LockEnds::judge(const PartitionKey& key, const FoundLog& log, const Losses& losses) const {
  if (log.start.index != Index(0)) return {};
  std::map<std::string, std::map<std::int64_t, Holder>> groups;
  for (const Entry& entry : log.entries) {
    const auto command =
        entry.header.kind == EntryKind::kCommand ? partition::decode(entry.payload.bytes()) : std::nullopt;
    const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
    if (change == nullptr) continue;
    auto& held = groups[change->group];
    if (change->kind != share::Change::Kind::kParts) held.clear();
    // Any command may finish a record that is gone.
    held.erase(held.begin(), held.lower_bound(losses.gone_below(entry.header.index).value));
    std::set<std::string> losers;
    bool ends_session = false;
    for (const share::Part& part : change->parts)
      for (std::int64_t at = part.first.value; at <= part.last.value; ++at) {
        if (const auto before = held.extract(at)) {
          const Holder& holder = before.mapped();
          losers.insert(holder.member);
          // A leader that takes a lock over goes by the end in the log, which counts from before the commit.
          const bool is_over =
              holder.ends_ms > 0 &&
              losses.is_committed_after(entry.header.index, holder.ends_ms - holder.lock_us / 10'000);
          const bool is_given_back =
              change->lock == share::signature_of(holder.member, share::VerdictKind::kGiveBack);
          ends_session |= !is_over && !is_given_back && !words_.contains({holder.member, key, at}) &&
                          !may_have_ended(key, holder, entry.header.index);
        }
        if (part.state == share::State::kAcquired)
          held[at] = {change->lock.member, entry.header.index, std::int64_t{change->lock.ms} * 1000,
                      change->decided_ms > 0 ? change->decided_ms + change->lock.ms : 0};
      }
    if (!ends_session) continue;
    const std::string& member = *losers.begin();
    if (losers.size() > 1)
      return fmt::format("{}: entry {} takes records from {} and {} before their locks end", key.text(),
                         entry.header.index.value, member, *losers.rbegin());
    for (const auto& [offset, holder] : held)
      if (holder.member == member)
        return fmt::format("{}: entry {} gives up records of {}, but not offset {}", key.text(),
                           entry.header.index.value, member, offset);
  }
  return {};
}

}  // namespace kontiki::sim

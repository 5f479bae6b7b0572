// ShareHistory: what it demands for workers without a session, and for batches that are cut.

#include "base/fnv.h"
#include "model/record_batch.h"
#include "partition/command.h"
#include "share/recent_verdicts.h"
#include "sim/check/share_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace kontiki::sim {
namespace {

using SaidOf = std::set<std::pair<std::string, std::int64_t>>;  // members with offsets

// Follows who has got each record of a group last.
class LastHolders {
 public:
  // Empty, or what is wrong.
  std::string apply(const share::Change& change, SaidOf& verdicts) {
    if (change.kind != share::Change::Kind::kParts) holders_.clear();
    const bool acquires = std::ranges::any_of(
        change.parts, [](const share::Part& part) { return part.state == share::State::kAcquired; });
    for (const share::Part& part : change.parts) {
      if (change.lock.member.empty() || (acquires && part.state != share::State::kAcquired)) continue;
      for (std::int64_t at = part.first.value; at <= part.last.value; ++at) {
        std::vector<std::string>& holders = holders_[at];  // one for each delivery
        if (acquires && part.deliveries > std::ssize(holders)) {
          holders.push_back(change.lock.member);
          continue;
        }
        if (holders.empty() || holders.back() != change.lock.member)
          return fmt::format("the verdict of {} on offset {} counts, though another has got it since",
                             change.lock.member, at);
        verdicts.emplace(change.lock.member, at);
        if (!acquires &&
            change.lock == share::signature_of(change.lock.member, share::VerdictKind::kGiveBack))
          holders.pop_back();
      }
    }
    return {};
  }

 private:
  std::map<std::int64_t, std::vector<std::string>> holders_;
};

}  // namespace

std::string ShareHistory::got(const PartitionKey& key, std::int64_t offset, Bytes record) {
  const std::uint64_t digest = fnv1a(record);
  if (cut_[key].try_emplace(offset, digest).first->second == digest) return {};
  return fmt::format("{}: two workers got different records for offset {}", key.text(), offset);
}

std::string ShareHistory::judge_takers(const PartitionKey& key, const FoundLog& log) const {
  std::map<std::string, LastHolders> groups;
  SaidOf verdicts;
  const auto cut = cut_.find(key);
  std::string what;
  for (const Entry& entry : log.entries) {
    const auto batch = RecordBatchView::parse(entry.payload.bytes());
    if (entry.header.kind == EntryKind::kData && batch && cut != cut_.end())
      batch->for_each([&](const RecordBatchView::Record& record) {
        const auto sent = cut->second.find(entry.header.base_offset.value + record.offset_delta);
        if (sent != cut->second.end() && sent->second != fnv1a(record.whole))
          what = fmt::format("a worker got another record for offset {}", sent->first);
        return true;
      });
    const auto command =
        entry.header.kind == EntryKind::kCommand ? partition::decode(entry.payload.bytes()) : std::nullopt;
    if (const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr)
      what = groups[change->group].apply(*change, verdicts);
    if (!what.empty()) return fmt::format("{}: entry {}: {}", key.text(), entry.header.index.value, what);
  }
  if (const auto told = counted_.find(key); told != counted_.end())
    for (const auto& [member, offset] : told->second)
      if (!verdicts.contains({member, offset}))
        return fmt::format("{}: {} was told that its verdict on offset {} counts, and the log lacks it",
                           key.text(), member, offset);
  return {};
}

}  // namespace kontiki::sim

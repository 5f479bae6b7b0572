#include "multiraft/loss/contradictions.h"

#include "base/log.h"
#include "multiraft/loss/contradicted_copy.h"
#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/shard_parts.h"

#include <algorithm>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kComparedBytesMax = 4U << 20;

// Whether the request gives an entry up to `committed` another term than the core's log does.
bool has_other_terms(const raft::Core& core, const raft::AppendRequest& request, Index committed) {
  const Index start = core.start_index();
  const auto differs = [&](Index first, Index last, Term term) {
    if (first > committed) return false;
    if (last < start) return term > core.term_at(start);
    return core.term_at(std::max(first, start)) != term || core.term_at(std::min(last, committed)) != term;
  };
  Index before = request.prev_index;
  if (differs(before, before, request.prev_term)) return true;
  for (const raft::TermRun& run : request.runs) {
    if (differs(before + 1, run.last, run.term)) return true;
    before = run.last;
  }
  return false;
}

// Each replica compacts its batches for itself, so only their headers count.
bool is_other_entry_of_its_term(const Entry& own, const Entry& sent) {
  if (own.header.term != sent.header.term) return false;
  return own.header != sent.header || (own.header.kind == EntryKind::kCommand && own.payload != sent.payload);
}

}  // namespace

void Contradictions::stop_if_contradicted(Replica& replica, const RaftMessage& message) {
  const auto* request = std::get_if<raft::AppendRequest>(&message.message.body);
  const raft::Core& core = replica.core();
  if (request == nullptr || replica.state.damaged || message.message.to != core.self()) return;
  // A leader of an earlier term need not have the entries that were committed since.
  if (message.message.term < core.term() || !raft::is_well_formed(*request)) return;
  const bool follows = core.term_at(request->prev_index) == request->prev_term;
  if (!replaces_committed(replica, *request) && !(follows && differs_within_a_term(replica, message.entries)))
    return;
  shard_.repairs.doubt_with_its_log(replica, kContradicted.token);
  keep_stopped(replica);
}

void Contradictions::keep_stopped(Replica& replica) {
  log(LogLevel::kError,
      "{}: a leader has contradicted committed entries of this replica, whose log ends before offset {}. The replica "
      "keeps its files, and takes no part",
      replica.state.machine.log_name(), replica.next_offset().value);
  replica.state.damaged = true;
  shard_.repairs.forget(replica.id());
  shard_.entry_fetcher->note_set_aside(replica.id());
}

// After a start the core knows only of the commits in segments. The write-ahead log has noted later ones.
bool Contradictions::replaces_committed(const Replica& replica, const raft::AppendRequest& request) const {
  const raft::Core& core = replica.core();
  // A member in doubt may have forgotten the term of its notes, and would blame a leader from before that term.
  if (core.in_doubt()) return has_other_terms(core, request, core.commit());
  const Index noted = std::clamp(shard_.store->noted_commit(replica.id()), core.commit(), core.last_index());
  if (!has_other_terms(core, request, noted)) return false;
  // No replica can take back the entries that it has applied.
  const Index used = std::clamp(replica.applied(), core.commit(), noted);
  if (!shard_.accepts_old_copy || has_other_terms(core, request, used)) return true;
  log(LogLevel::kWarning, "{}: the leader replaces committed entries, which --accept-old-copy allows",
      replica.state.machine.log_name());
  return false;
}

// A member that has forgotten its vote may elect a second leader of one term. The core takes the entries of both for the
// same ones. Requires that the entry before `entries` has the same term in both logs.
bool Contradictions::differs_within_a_term(const Replica& replica, std::span<const Entry> entries) const {
  if (entries.empty()) return false;
  const Index first = entries.front().header.index;
  const Index last = std::min(entries.back().header.index, replica.core().last_index());
  if (first <= last) {
    // Entries that only the device has are not worth a wait. The offsets below still show most differences.
    const auto own = shard_.store->read(replica.id(), first, last, kComparedBytesMax, storage::Wait::kNo);
    for (std::size_t i = 0; own && i < own->size(); ++i)
      if (is_other_entry_of_its_term((*own)[i], entries[i])) return true;
  }
  const auto known = static_cast<std::size_t>(last + 1 - first);
  const bool goes_on = known == 0 || entries[known - 1].header.term == replica.core().term_at(last);
  return known < entries.size() && goes_on && entries[known].header.base_offset != replica.next_offset();
}

}  // namespace kontiki::multiraft

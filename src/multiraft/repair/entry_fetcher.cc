#include "multiraft/repair/entry_fetcher.h"

#include "base/log.h"
#include "multiraft/log_reader.h"
#include "multiraft/loss/contradicted_copy.h"
#include "multiraft/shard_parts.h"
#include "storage/repair/segment_repair.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kCopiesBytesMax = 1u << 20;  // of one answer
constexpr int kCopyLoadsMax = 8;
constexpr std::int64_t kAskAgainUs = 900'000;  // with the next upkeep
constexpr std::int64_t kAskOftenUs = 60'000'000;
constexpr std::int64_t kAskSeldomUs = 10'000'000;
// A member may learn from a third one where its own sound copy stands, and this replica's retention may be about to
// take the entry. So answers count for good only after this time.
constexpr std::int64_t kVerdictUs = 15'000'000;

std::vector<NodeId> other_members(const Replica& replica) {
  const Configuration& configuration = replica.core().configuration();
  std::set<NodeId> members(configuration.voters.begin(), configuration.voters.end());
  members.insert(configuration.outgoing.begin(), configuration.outgoing.end());
  members.insert(configuration.learners.begin(), configuration.learners.end());
  members.erase(replica.core().self());
  return {members.begin(), members.end()};
}

}  // namespace

EntryFetcher::EntryFetcher(ShardParts& shard) : shard_(shard) {
  shard_.store->segment_repair().on_change([this](LogId id) { changed(id); });
  shard_.store->scrubber().on_damaged_snapshot([this](LogId id, const storage::Error& error) {
    snapshots_.try_emplace(id, error);
    report(id);
  });
}

void EntryFetcher::set_scrub(const storage::ScrubSettings& settings) {
  shard_.store->scrubber().set_settings(settings);
}

void EntryFetcher::Answers::add(const Answers& other) {
  is_incomplete |= other.is_incomplete;
  has_other_version |= other.has_other_version;
  was_removed |= other.was_removed;
  has_proof |= other.has_proof;
}

// ---- answers to other members ---------------------------------------------------------------------------

// Committed entries are the same on all members, so the role of this replica does not matter.
void EntryFetcher::serve(const CopiesRequest& request, int loads, std::shared_ptr<storage::Pins> pins,
                         CopiesDone done) {
  const Replica* replica = shard_.closed ? nullptr : shard_.find(request.log_id);
  if (replica == nullptr || request.first == Index(0) || request.first > request.last) return done({});
  if (is_contradicted(*replica)) return done({});
  storage::Store& store = *shard_.store;
  auto read = store.read_held(request.log_id, request.first, request.last, kCopiesBytesMax,
                              loads < kCopyLoadsMax ? storage::Wait::kNo : storage::Wait::kForDevice);
  if (!read && read.error().code == storage::ErrorCode::kNotCached) {
    if (pins == nullptr) pins = std::make_shared<storage::Pins>();
    auto again = [this, request, loads, pins, done = std::move(done)]() mutable {
      serve(request, loads + 1, std::move(pins), std::move(done));
    };
    return store.load(*read.error().piece, std::move(again), pins);
  }
  CopiesAnswer answer{.compacts = replica->state.machine.compaction_rule().has_value()};
  const bool is_whole = !replica->core().in_doubt() && !replica->state.damaged;
  answer.is_proven = request.wants_proof && is_whole && store.segment_repair().prove(request.log_id);
  if (read) {
    answer.state = CopyState::kSound;
    answer.is_held = request.first <= store.start(request.log_id).index;
    answer.reached = read->reached;
    answer.entries = std::move(read->entries);
  } else if (read.error().code == storage::ErrorCode::kNotFound) {
    // It may have the entry, and not know yet that it is committed.
    if (request.first > store.last(request.log_id)) answer.state = CopyState::kNone;
  } else if (read.error().is_damage()) {
    answer.state = CopyState::kNone;
  }
  done(std::move(answer));
}

// ---- this shard's own damage ----------------------------------------------------------------------------

void EntryFetcher::changed(LogId id) {
  if (shard_.closed) return;
  Replica* replica = shard_.find(id);
  const auto damage = shard_.store->segment_repair().damage_of(id);
  if (!damage) {
    if (repairs_.erase(id) != 0 && replica != nullptr && !set_aside_.contains(id)) {
      log(LogLevel::kInfo, "{}: this replica has no damaged segment any more",
          replica->state.machine.log_name());
      shard_.repairs.forget(id);
    }
    return report(id);
  }
  const std::int64_t now = shard_.clock.monotonic_us();
  Repair& repair = repairs_[id];
  if (replica != nullptr && repair.since_us == 0) {
    repair.since_us = std::max<std::int64_t>(now, 1);
    log(LogLevel::kWarning, "{}: {}", replica->state.machine.log_name(), damage->why);
  }
  report(id);
  const bool may_ask = replica != nullptr && !replica->state.damaged && repair.round == nullptr;
  if (may_ask && now >= repair.retry_us) begin_round(*replica, repair);
}

void EntryFetcher::begin_round(Replica& replica, Repair& repair) {
  repair.round = std::make_shared<Round>(Round{.members = other_members(replica)});
  ask_next(replica, repair);
}

void EntryFetcher::ask_next(Replica& replica, Repair& repair) {
  Round& round = *repair.round;
  while (const auto wanted = shard_.store->segment_repair().wanted(replica.id(), round.from)) {
    if (round.member < round.members.size()) {
      const CopiesRequest request{replica.id(), wanted->entries.first, wanted->until, repair.wants_proof};
      const storage::LostEntries asked = wanted->entries;
      auto done = [this, id = replica.id(), active = std::weak_ptr(repair.round),
                   asked](const CopiesAnswer& answer) {
        if (active.expired() || shard_.closed) return;
        Replica* asking = shard_.find(id);
        if (asking == nullptr) return repairs_.at(id).round.reset();
        answered(*asking, repairs_.at(id), asked, answer);
      };
      return source_(round.members[round.member], request, std::move(done));
    }
    const Answers answers = std::exchange(round.of_gap, {});
    const bool may_exist = answers.is_incomplete || answers.has_other_version || answers.was_removed;
    if (!may_exist) round.lost.push_back(wanted->entries);
    round.of_failed.add(answers);
    if (!round.first_failed) round.first_failed = wanted->entries.first;
    round.member = 0;
    round.from = wanted->entries.last + 1;
  }
  const bool is_new = std::exchange(repair.sought_in_wal, round.lost) != round.lost;
  if (is_new && !round.lost.empty()) return search_wal(replica, repair);
  end_round(replica, repair);
}

// No member has these entries. The round begins again once this shard's write-ahead log has given its copies.
void EntryFetcher::search_wal(const Replica& replica, Repair& repair) {
  auto again = [this, id = replica.id(), active = std::weak_ptr(repair.round)] {
    if (active.expired() || shard_.closed) return;
    repairs_.at(id).round.reset();
    changed(id);
  };
  shard_.store->segment_repair().supply_from_wal(
      replica.id(), repair.sought_in_wal,
      {.is_compacted = replica.state.machine.compaction_rule().has_value()}, std::move(again));
}

void EntryFetcher::answered(Replica& replica, Repair& repair, const storage::LostEntries& asked,
                            const CopiesAnswer& answer) {
  using storage::SegmentRepair;
  Round& round = *repair.round;
  fetched_bytes_ += payload_bytes(answer.entries);
  auto supplied = SegmentRepair::Supplied::kOtherEntry;
  if (answer.state == CopyState::kSound) {
    const bool is_compacted = answer.compacts || replica.state.machine.compaction_rule().has_value();
    supplied =
        shard_.store->segment_repair().supply(replica.id(), {asked.first - 1, answer.reached, answer.entries},
                                              {.is_compacted = is_compacted,
                                               .is_held = answer.is_held,
                                               .keeps_start = LogUpkeep::shares_start(replica)});
  }
  if (supplied == SegmentRepair::Supplied::kTaken) {
    round.from = asked.first + 1;
    round.member = 0;
    round.of_gap = {};
  } else {
    round.of_gap.add(
        {.is_incomplete = answer.state == CopyState::kNoAnswer,
         .has_other_version = supplied == SegmentRepair::Supplied::kOtherVersion && !answer.is_held,
         .was_removed = supplied == SegmentRepair::Supplied::kOtherVersion && answer.is_held,
         .has_proof = answer.is_proven});
    ++round.member;
  }
  ask_next(replica, repair);
}

// A refill takes this copy out of service, and it may be the last sound one of another entry. So a refill waits until a
// member has read all of its own copy.
void EntryFetcher::end_round(Replica& replica, Repair& repair) {
  const auto round = std::exchange(repair.round, nullptr);
  const std::int64_t now = shard_.clock.monotonic_us();
  const Answers& answers = round->of_failed;
  const bool has_waited = now - repair.since_us >= kVerdictUs;
  const bool stops_applying = round->first_failed > replica.applied();
  repair.wants_proof = answers.has_other_version || (answers.was_removed && (has_waited || stops_applying));
  if (repair.wants_proof && answers.has_proof) {
    const auto damage = shard_.store->segment_repair().damage_of(replica.id());
    if (damage) shard_.repairs.refill(replica, {storage::ErrorCode::kDamaged, damage->why});
  } else {
    shard_.repairs.forget(replica.id());
  }
  note_lost(replica, repair, *round);
  if (!round->first_failed) return;
  repair.retry_us = now + (now - repair.since_us < kAskOftenUs ? kAskAgainUs : kAskSeldomUs);
  shard_.store->segment_repair().look_again(replica.id());
}

void EntryFetcher::note_lost(const Replica& replica, Repair& repair, const Round& round) {
  const std::int64_t now = shard_.clock.monotonic_us();
  const bool is_new = repair.lost != round.lost;
  if (is_new) {
    repair.lost = round.lost;
    repair.lost_since_us = now;
  }
  const bool is_alone =
      round.members.empty() && std::ranges::all_of(repair.lost, &storage::LostEntries::is_certain);
  const bool is_sure = !repair.lost.empty() && (is_alone || now - repair.lost_since_us >= kVerdictUs);
  const bool was_sure = std::exchange(repair.is_lost_for_sure, is_sure);
  if (is_sure && (is_new || !was_sure)) log_lost(replica, repair);
  report(replica.id());
}

std::span<const storage::LostEntries> EntryFetcher::lost_entries(LogId id) const {
  const auto repair = repairs_.find(id);
  if (repair == repairs_.end() || !repair->second.is_lost_for_sure) return {};
  return repair->second.lost;
}

std::span<const storage::LostEntries> Replica::lost_entries() const {
  return shard_.entry_fetcher->lost_entries(id_);
}

std::optional<Entry> EntryFetcher::stand_in(const Replica& replica, Index index) const {
  const auto all = lost_entries(replica.id());
  const auto lost = std::ranges::lower_bound(all, index, {}, &storage::LostEntries::first);
  const bool is_one_batch =
      lost != all.end() && lost->first == index && lost->last == index && lost->has_offsets();
  if (!is_one_batch || !lost->is_certain) return std::nullopt;
  const EntryHeader header{.index = index,
                           .term = *shard_.store->term_at(replica.id(), index),
                           .base_offset = lost->from,
                           .offset_count = static_cast<std::uint32_t>(lost->to.value - lost->from.value),
                           .max_timestamp = -1,
                           .kind = EntryKind::kData};
  auto payload = replica.state.machine.stand_in(header);
  if (!payload) return std::nullopt;
  return Entry{header, std::move(*payload)};
}

void EntryFetcher::note_set_aside(LogId id) {
  set_aside_.insert(id);
  report(id);
}

void EntryFetcher::upkeep() {
  std::vector<LogId> ids;
  for (const auto& [id, repair] : repairs_) ids.push_back(id);
  for (const LogId id : ids) {
    changed(id);
    // A start must not have to apply the lost entries again.
    Replica* replica = shard_.find(id);
    const auto repair = repairs_.find(id);
    if (replica == nullptr || repair == repairs_.end() || repair->second.lost.empty()) continue;
    const Index last = repair->second.lost.back().last;
    if (replica->state.applied >= last && replica->state.snapshot_applied < last)
      shard_.upkeep.save_snapshot(*replica);
  }
  for (const auto& [id, error] : std::map(snapshots_)) {
    Replica* replica = shard_.find(id);
    const bool is_over = replica == nullptr || replica->state.damaged || replica->applied() == Index(0);
    if (!is_over && !shard_.upkeep.save_anew(*replica, error)) continue;
    snapshots_.erase(id);
    report(id);
  }
  for (const LogId id : std::set(set_aside_)) {
    const Replica* replica = shard_.find(id);
    if (replica != nullptr && (replica->state.damaged || replica->core().in_doubt())) continue;
    set_aside_.erase(id);
    report(id);
  }
  report_scrub();
}

MendingCounts EntryFetcher::counts() const {
  const storage::SegmentRepair& segment_repair = shard_.store->segment_repair();
  const storage::ScrubStatus scrub = shard_.store->scrubber().status();
  return {.pending = segment_repair.damaged_places().size() + snapshots_.size() + set_aside_.size() +
                     (scrub.damaged_wal ? 1 : 0),
          .mended = segment_repair.mended_count(),
          .fetched_bytes = fetched_bytes_,
          .scrubbed_bytes = scrub.verified_bytes,
          .scrub_completed_ms = scrub.completed_ms};
}

}  // namespace kontiki::multiraft

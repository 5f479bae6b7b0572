// SegmentRepair: finds the damage, and takes copies of the damaged entries. segment_repair_rewrite.cc replaces the segments.
#include "storage/repair/segment_repair.h"

#include "storage/codec.h"
#include "storage/store_parts.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

constexpr std::size_t kSuspicionsMax = 1024;
constexpr std::size_t kWantedGapsMax = 1024;
constexpr std::size_t kSecondLooksMax = 16;  // at one log at a time
constexpr std::size_t kSurveyChunkBytes = 256u << 10;
constexpr std::int64_t kSegmentRepairRestUs = 500;
constexpr std::uint64_t kPatchBytesOfSegment = 8u << 20;
constexpr std::uint64_t kPatchBytesOfShard = 64u << 20;
constexpr std::int64_t kProofLastsUs = 120'000'000;
constexpr std::int64_t kStuckUsMax = 30'000'000;

}  // namespace

SegmentRepair::SegmentRepair(StoreParts& store)
    : store_(store), survey_window_(store.disk, store.executor, FileWindow::Source::kPageCache) {
  store_.segments.on_damage([this](Suspicion suspicion) { suspect(std::move(suspicion)); });
}

SegmentRepair::Found SegmentRepair::find(LogId log_id, Index index) const {
  const auto log = store_.logs.find(log_id);
  if (log == store_.logs.end()) return {};
  Segment* segment = log->second->segment_from(index);
  return {log->second.get(), segment != nullptr && segment->first() <= index ? segment : nullptr};
}

SegmentRepair::Found SegmentRepair::find(const Target& target) const {
  const Found found = find(target.key.first, target.key.second);
  return found.segment != nullptr && target_of(found) == target ? found : Found{};
}

SegmentRepair::Target SegmentRepair::target_of(const Found& found) {
  const Segment& segment = *found.segment;
  return {{found.log->id, segment.first()},
          found.log->epoch,
          segment.number,
          segment.rewrites,
          segment.last <= found.log->start.index};
}

SegmentDamage* SegmentRepair::damage_at(const Key& key) const {
  const Segment* segment = find(key.first, key.second).segment;
  return segment != nullptr && segment->first() == key.second ? segment->damage.get() : nullptr;
}

std::vector<std::pair<SegmentRepair::Key, const SegmentDamage*>> SegmentRepair::damaged_segments(
    LogId log_id) const {
  std::vector<std::pair<Key, const SegmentDamage*>> all;
  for (auto key = damaged_.lower_bound({log_id, Index(0)}); key != damaged_.end() && key->first == log_id;
       ++key)
    if (const SegmentDamage* damage = damage_at(*key)) all.emplace_back(*key, damage);
  return all;
}

void SegmentRepair::note_change(const Key& key) {
  if (damage_at(key) != nullptr) {
    damaged_.insert(key);
  } else {
    damaged_.erase(key);
  }
  store_.executor.post([this, alive = std::weak_ptr(alive_), log_id = key.first] {
    if (!alive.expired() && changed_) changed_(log_id);
  });
}

void SegmentRepair::suspect(Suspicion suspicion) {
  const auto covers = [&](const Suspicion& other) {
    return other.log_id == suspicion.log_id && other.from == suspicion.from && other.to >= suspicion.to &&
           other.remedy >= suspicion.remedy;
  };
  if (survey_ && covers(survey_->suspicion())) return;
  if (suspicions_.size() >= kSuspicionsMax || std::ranges::any_of(suspicions_, covers)) return;
  suspicions_.push_front(std::move(suspicion));  // before those of a proof
  wake();
}

// ---- steps ----------------------------------------------------------------------------------------------

void SegmentRepair::wake(std::int64_t delay_us) {
  if (alive_ == nullptr || is_paused_ || std::exchange(is_stepping_, true)) return;
  store_.executor.schedule(delay_us, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) step();
  });
}

void SegmentRepair::load_for_survey(const Piece& piece) {
  is_stepping_ = true;
  survey_window_.load(piece, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) step();
  });
}

void SegmentRepair::step() {
  const bool surveys = survey_ || !suspicions_.empty();
  is_stepping_ = false;
  const bool has_more = surveys ? survey_some({.chunk_bytes = kSurveyChunkBytes, .window = &survey_window_})
                        : rewrite_ != nullptr ? rewrite_some()
                                              : begin_rewrite();
  if (has_more) wake(kSegmentRepairRestUs);
}

void SegmentRepair::require_remedy(const Found& found, const std::string& why, Remedy remedy) {
  std::shared_ptr<SegmentDamage>& damage = found.segment->damage;
  if (remedy <= (damage == nullptr ? Remedy::kNone : damage->remedy)) return;
  if (damage == nullptr) damage = std::make_shared<SegmentDamage>(SegmentDamage{why});
  damage->remedy = remedy;
  note_change(target_of(found).key);
}

bool SegmentRepair::survey_some(const Segments::How& how) {
  if (!survey_) {
    Suspicion next = std::move(suspicions_.front());
    suspicions_.pop_front();
    const Found suspected = find(next.log_id, next.from);
    if (suspected.segment == nullptr) return true;
    surveyed_ = target_of(suspected);
    require_remedy(suspected, next.why, next.remedy);
    survey_.emplace(std::move(next), *suspected.segment);
  }
  const auto [log, segment] = find(surveyed_);
  // A segment that has become a held one is still the same file.
  if (segment == nullptr && find(surveyed_.key.first, surveyed_.key.second).segment != nullptr) {
    suspicions_.push_front(survey_->suspicion());
    suspicions_.front().remedy = Remedy::kNone;
  }
  const auto progress =
      segment == nullptr ? Survey::Progress::kDone : survey_->step(store_.segments, *log, *segment, how);
  if (segment != nullptr && survey_window_.was_refused(store_.segments.path_of(log->id, *segment)))
    require_remedy({log, segment}, survey_->suspicion().why, Remedy::kCopy);
  if (!progress && progress.error().code == ErrorCode::kNotCached) {
    load_for_survey(*progress.error().piece);
    return false;
  }
  if (!progress) {  // the reader that has noticed the damage reports this error too
    survey_window_.clear();
    is_paused_ = true;
    return false;
  }
  survey_window_.trim();
  if (*progress == Survey::Progress::kGoesOn) return true;
  if (segment != nullptr) {
    // A position inside a gap is valid only with that gap.
    const bool is_copied = rewrite_ != nullptr && rewrite_->target.key == surveyed_.key;
    const Gap* gap = is_copied && segment->damage != nullptr
                         ? segment->damage->gap_at(rewrite_->scan.place().index)
                         : nullptr;
    const bool is_inside = gap != nullptr && gap->entries.first < rewrite_->scan.place().index;
    if (survey_->record(*segment)) {
      log->hint = {};
      if (is_inside) give_up();
      resume_rewrite();
      note_change(surveyed_.key);
    }
  }
  if (*progress == Survey::Progress::kDone) end_survey();
  return true;
}

void SegmentRepair::end_survey() {
  survey_.reset();
  survey_window_.clear();
}

void SegmentRepair::survey_now(LogId log_id) {
  if (survey_) suspicions_.push_back(survey_->suspicion());
  end_survey();
  const auto is_ours = [log_id](const Suspicion& one) { return one.log_id == log_id; };
  std::ranges::partition(suspicions_, is_ours);
  while (survey_ || (!suspicions_.empty() && is_ours(suspicions_.front())))
    if (!survey_some({.chunk_bytes = kSurveyChunkBytes})) break;
}

void SegmentRepair::upkeep() {
  const std::int64_t now = store_.clock.monotonic_us();
  for (const Key& key : std::vector(damaged_.begin(), damaged_.end()))
    if (damage_at(key) == nullptr) note_change(key);
  if (rewrite_ != nullptr && rewrite_->stuck_since_us && now - *rewrite_->stuck_since_us > kStuckUsMax)
    give_up();
  std::erase_if(proofs_, [&](const auto& proof) {
    return !store_.logs.contains(proof.first) || (proof.second && now - *proof.second > kProofLastsUs);
  });
  for (auto& [log_id, ended_us] : proofs_) {
    const bool runs = (survey_ && surveyed_.key.first == log_id) ||
                      std::ranges::find(suspicions_, log_id, &Suspicion::log_id) != suspicions_.end();
    if (!ended_us && !runs) ended_us = now;
  }
  is_paused_ = false;
  if (survey_ || !suspicions_.empty() || rewrite_ != nullptr || !damaged_.empty()) wake();
}

void SegmentRepair::stop() {
  alive_.reset();
  rewrite_.reset();
}

// ---- copies of entries ----------------------------------------------------------------------------------

// A rewrite forgets the copies that it has written, and does not need them again.
std::optional<LostEntries> SegmentRepair::missing_in(const Key& key, const Gap& gap,
                                                     const SegmentDamage& damage, Index from) const {
  if (rewrite_ != nullptr && rewrite_->target.key == key && rewrite_->copy != nullptr)
    from = std::max(from, rewrite_->scan.place().index);
  LostEntries missing = gap.entries;
  missing.first = std::max(missing.first, from);
  while (missing.first <= missing.last) {
    const Patch* patch = damage.patch_at(missing.first);
    if (patch == nullptr) return missing;
    missing.first = patch->last + 1;
    if (patch->entry) missing.from = patch->entry->header.next_offset();
  }
  return std::nullopt;
}

bool SegmentRepair::has_memory_for(const Key& key, const SegmentDamage& damage, Index index) const {
  if (!damage.patches.empty() && index < damage.patches.rbegin()->first)
    return true;  // the others wait for it
  std::uint64_t bytes = 0;
  for (const Key& other : damaged_)
    if (const SegmentDamage* one = damage_at(other)) bytes += one->patch_bytes;
  const bool is_copied = rewrite_ != nullptr && rewrite_->target.key == key;
  return damage.patch_bytes < kPatchBytesOfSegment && (is_copied || bytes < kPatchBytesOfShard);
}

std::optional<LogDamage> SegmentRepair::damage_of(LogId log_id) const {
  std::optional<LogDamage> all;
  for (const auto& [key, damage] : damaged_segments(log_id)) {
    if (!all) all = LogDamage{.why = damage->why, .missing = {}};
    all->lacks_room |= damage->lacks_room;
    for (const auto& [last, gap] : damage->gaps)
      if (const auto missing = missing_in(key, gap, *damage, Index(0))) all->missing.push_back(*missing);
  }
  return all;
}

std::vector<std::pair<LogId, Index>> SegmentRepair::damaged_places() const {
  std::vector<std::pair<LogId, Index>> places;
  for (const Key& key : damaged_)
    if (const SegmentDamage* damage = damage_at(key))
      places.emplace_back(key.first,
                          damage->gaps.empty() ? key.second : damage->gaps.begin()->second.entries.first);
  return places;
}

std::optional<SegmentRepair::Wanted> SegmentRepair::wanted(LogId log_id, Index from) const {
  for (const auto& [key, damage] : damaged_segments(log_id)) {
    for (auto gap = damage->gaps.lower_bound(from); gap != damage->gaps.end(); ++gap) {
      const auto missing = missing_in(key, gap->second, *damage, from);
      if (!missing) continue;
      if (!has_memory_for(key, *damage, missing->first)) break;
      Wanted wanted{*missing, missing->last};
      const auto follows = [&wanted, &known = *damage](const Gap& next) {
        return next.entries.first == wanted.until + 1 && known.patch_at(next.entries.first) == nullptr;
      };
      for (std::size_t count = 1;
           count < kWantedGapsMax && ++gap != damage->gaps.end() && follows(gap->second); ++count)
        wanted.until = gap->first;
      return wanted;
    }
  }
  return std::nullopt;
}

// Entries of one log with the same index and term are the same (Raft paper, 5.3), apart from their records that were
// removed later.
SegmentRepair::Supplied SegmentRepair::supply(LogId log_id, const HeldPiece& piece, Origin origin) {
  const Index first = piece.after + 1;
  const auto [log, segment] = find(log_id, first);
  if (segment == nullptr || segment->damage == nullptr) return Supplied::kOtherEntry;
  SegmentDamage& damage = *segment->damage;
  const bool is_held = segment->last <= log->start.index;
  const bool needs_checksum = origin.is_compacted || (origin.is_held && !is_held);
  const auto judge = [&, &own = *log](const Patch& patch, const Gap& gap) {
    if (!is_held && (!patch.entry || patch.first != patch.last)) return Supplied::kOtherVersion;
    if (!patch.entry) return Supplied::kTaken;
    if (!is_held && is_placeholder(*patch.entry)) return Supplied::kOtherVersion;
    const EntryHeader& header = patch.entry->header;
    if (!is_held && header.term != own.term_at(header.index)) return Supplied::kOtherEntry;
    const bool may_differ = needs_checksum && header.kind == EntryKind::kData;
    return !may_differ || (gap.crc && has_checksum(log_id, *patch.entry, *gap.crc)) ? Supplied::kTaken
                                                                                    : Supplied::kOtherVersion;
  };
  auto entry = piece.entries.begin();
  Index next = first;
  Supplied supplied = Supplied::kOtherEntry;
  for (const Gap* gap = damage.gap_at(next); gap != nullptr && next <= piece.reached;
       gap = damage.gap_at(next)) {
    Patch patch{next, std::min(gap->entries.last, piece.reached), std::nullopt};
    if (entry != piece.entries.end() && entry->header.index < next) break;
    const bool is_sent = entry != piece.entries.end() && entry->header.index == next;
    if (origin.keeps_start && is_held && next == segment->first() && !is_sent) {
      patch = {next, next, placeholder_behind(segment->prev)};
    } else if (entry != piece.entries.end() && entry->header.index <= patch.last) {
      patch.last = entry->header.index;
      patch.entry = *entry++;
    }
    supplied = judge(patch, *gap);
    if (supplied != Supplied::kTaken) break;
    damage.add_patch(patch);
    next = patch.last + 1;
  }
  if (next == first) return supplied;
  note_change({log_id, segment->first()});
  resume_rewrite();
  return Supplied::kTaken;
}

void SegmentRepair::look_again(LogId log_id) {
  if (rewrite_ != nullptr && rewrite_->target.key.first == log_id && rewrite_->stuck_since_us) give_up();
  std::size_t count = 0;
  for (const auto& [key, damage] : damaged_segments(log_id)) {
    for (const auto& [last, gap] : damage->gaps) {
      const auto missing = missing_in(key, gap, *damage, Index(0));
      const bool may_change = missing && (!missing->is_certain || missing->first > gap.entries.first);
      if (may_change && ++count <= kSecondLooksMax)
        suspect({.log_id = log_id, .from = gap.entries.first, .to = last});
    }
  }
}

bool SegmentRepair::prove(LogId log_id) {
  const auto [proof, is_new] = proofs_.try_emplace(log_id);
  if (!is_new) return proof->second && !damage_of(log_id);
  for (const Segment& segment : store_.find(log_id).readable_segments())
    suspicions_.push_back({.log_id = log_id, .from = segment.first(), .to = segment.last});
  wake();
  return false;
}

}  // namespace kontiki::storage

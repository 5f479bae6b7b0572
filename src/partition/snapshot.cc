// Partition::snapshot and restore. Format: docs/format/partition-snapshot.md.
#include "base/fields.h"
#include "partition/partition.h"
#include "partition/recent_ends.h"
#include "partition/tries/try_log.h"

#include <algorithm>

namespace kontiki::partition {
namespace {

constexpr std::uint32_t kMagic = 0x5053504B;  // "KPSP"
// Each adds something to the one before; a partition without that has the older version, so that older
// releases read it.
constexpr std::uint16_t kPlainVersion = 1;
constexpr std::uint16_t kTransactionsVersion = 2;
constexpr std::uint16_t kShareGroupsVersion = 3;
constexpr std::uint16_t kMovesVersion = 4;
constexpr std::uint16_t kRedriveVersion = 5;
constexpr std::uint16_t kQueuesVersion = 6;
constexpr std::uint16_t kParkedJobsVersion = 7;
constexpr std::uint16_t kLevel8Version = 8;
constexpr std::uint16_t kGapsVersion = 9;
constexpr std::uint16_t kLevel9Version = 10;
constexpr std::uint16_t kJobEndsVersion = 11;
constexpr std::uint16_t kResultsVersion = 12;
constexpr std::uint16_t kPrioritiesVersion = 13;
constexpr std::uint16_t kTriesVersion = 14;
constexpr std::uint16_t kBatchesVersion = 15;
// The version 16 is that of Tier, which wraps any other.
constexpr std::uint16_t kFirstAddsVersion = 17;
// It has the number and the state of one of the versions above, and then the takers of the locks.
constexpr std::uint16_t kTakersVersion = 18;
// It has the number and the state of a version below 18, whether takers follow, the takers, and then the steps, the children and
// the calls.
constexpr std::uint16_t kStepsVersion = 19;

share::Form form_of_groups(std::uint16_t version) {
  return version >= kParkedJobsVersion ? share::Form::kLong : share::Form::kShort;
}

}  // namespace

Slice Partition::snapshot(const RecentEnds* ends, const TryLog* tries) const {
  const RecentEnds no_ends;
  if (ends == nullptr) ends = &no_ends;
  const bool has_results =
      share_groups_->has_results() || std::ranges::any_of(moves_->plans(), &MovePlan::has_results);
  const bool has_priorities = share_groups_->has_page_with_priority();
  const TryLog no_tries;
  if (tries == nullptr) tries = &no_tries;
  const bool has_batches = !batches().is_empty();
  const bool has_tries = has_batches || !tries->is_empty();
  const bool has_ends = has_tries || has_priorities || has_results || !ends->is_empty();
  const bool has_level9_state = has_ends || copy().cut() != kNoOffset || !spent_keys().is_empty() ||
                                uniqueness_->has_more() || job_notes_->has_traces();
  const bool has_gaps = has_level9_state || !gaps().is_empty();
  const bool has_level8_state =
      has_gaps || !copy().is_empty() || share_groups_->has_spent() || !job_notes_->is_empty();
  const bool has_jobs_state =
      has_level8_state || moves_->has_jobs_state() || share_groups_->shortest_form() == share::Form::kLong;
  const bool has_queue_state =
      has_jobs_state || !uniqueness_->is_empty() || share_groups_->has_reasons() || moves_->has_queue_plans();
  const PlanForm form = has_queue_state ? PlanForm::kLong : moves_->shortest_form();
  const std::uint16_t version = batches().has_level12_state() ? kFirstAddsVersion
                                : has_batches                 ? kBatchesVersion
                                : has_tries                   ? kTriesVersion
                                : has_priorities              ? kPrioritiesVersion
                                : has_results                 ? kResultsVersion
                                : has_ends                    ? kJobEndsVersion
                                : has_level9_state            ? kLevel9Version
                                : has_gaps                    ? kGapsVersion
                                : has_level8_state            ? kLevel8Version
                                : has_jobs_state              ? kParkedJobsVersion
                                : has_queue_state             ? kQueuesVersion
                                : form == PlanForm::kLong     ? kRedriveVersion
                                : !moves_->is_empty()         ? kMovesVersion
                                : !share_groups_->is_empty()  ? kShareGroupsVersion
                                : !transactions_->is_empty()  ? kTransactionsVersion
                                                              : kPlainVersion;
  const bool has_takers = share_groups_->has_stated_takers();
  const bool has_steps = !steps().group().empty() || !rare_->child_jobs->is_empty();
  ByteWriter out = begin_saved_state(kMagic, has_steps    ? kStepsVersion
                                             : has_takers ? kTakersVersion
                                                          : version);
  if (has_steps || has_takers) out.fixed(version);
  write_fields(out, PlainFields{}, applied_, started_term_, high_watermark_, log_start_, epochs_, producers_);
  if (version >= kTransactionsVersion) transactions_->write(out);
  if (version >= kShareGroupsVersion) share_groups_->write(out, form_of_groups(version));
  if (version >= kMovesVersion) moves_->write(out, form);
  if (version >= kQueuesVersion) uniqueness_->write(out);
  if (version >= kParkedJobsVersion) moves_->write_jobs(out);
  if (version >= kLevel8Version) copy().write(out);
  if (version >= kLevel8Version) share_groups_->write_spent(out);
  if (version >= kLevel8Version) job_notes_->write(out);
  if (version >= kGapsVersion) gaps().write(out);
  if (version >= kLevel9Version) uniqueness_->write_more(out);
  if (version >= kLevel9Version) spent_keys().write(out);
  if (version >= kJobEndsVersion) ends->write(out);
  if (has_tries) tries->write(out);
  if (has_batches) batches().write(out);
  if (has_steps) write_fields(out, PlainFields{}, has_takers);
  if (has_takers) share_groups_->write_takers(out);
  if (has_steps) write_fields(out, PlainFields{}, steps(), children(), calls());
  return tier().around(end_saved_state(std::move(out)));
}

Result<void, RestoreError> Partition::restore(Bytes snapshot, RecentEnds* ends, TryLog* tries) {
  Tier saved_tier;
  const auto inside = saved_tier.take_from(snapshot);
  if (!inside) return unexpected(inside.error());
  auto saved = open_saved_state(*inside, kMagic, kStepsVersion);
  if (!saved) return unexpected(saved.error());
  Partition restored(config_);
  RecentEnds restored_ends;
  TryLog restored_tries;
  if (!restored.read_state(saved->in, saved->version, restored_ends, restored_tries))
    return unexpected(RestoreError::kDamaged);
  if (saved_tier.end() > restored.high_watermark_) return unexpected(RestoreError::kDamaged);
  if (!saved_tier.is_blank()) restored.rare_.edit().tier = std::move(saved_tier);
  restored.local_start_ = local_start_;
  *this = std::move(restored);
  if (ends != nullptr) *ends = std::move(restored_ends);
  if (tries != nullptr) *tries = std::move(restored_tries);
  return {};
}

bool Partition::read_state(ByteReader& in, std::uint16_t version, RecentEnds& ends, TryLog& tries) {
  const bool has_steps = version == kStepsVersion;
  bool has_takers = version == kTakersVersion;
  if (has_steps || has_takers) version = in.fixed<std::uint16_t>();
  if (version < (has_takers ? kShareGroupsVersion : kPlainVersion) || version > kFirstAddsVersion)
    return false;
  if (!read_fields(in, PlainFields{}, applied_, started_term_, high_watermark_, log_start_, epochs_,
                   producers_))
    return false;
  if (version >= kTransactionsVersion && !transactions_.edit().read(in)) return false;
  if (version >= kShareGroupsVersion && !share_groups_.edit().read(in, form_of_groups(version))) return false;
  const PlanForm form = version >= kRedriveVersion ? PlanForm::kLong : PlanForm::kShort;
  if (version >= kMovesVersion && !moves_.edit().read(in, form)) return false;
  if (version >= kQueuesVersion && !uniqueness_.edit().read(in)) return false;
  if (version >= kParkedJobsVersion && !moves_.edit().read_jobs(in)) return false;
  if (version >= kLevel8Version && !rare_.edit().copy.read(in)) return false;
  if (version >= kLevel8Version && !share_groups_.edit().read_spent(in)) return false;
  if (version >= kLevel8Version && !job_notes_.edit().read(in)) return false;
  if (version >= kGapsVersion && !rare_.edit().gaps.read(in)) return false;
  if (version >= kLevel9Version && !uniqueness_.edit().read_more(in)) return false;
  if (version >= kLevel9Version && !rare_.edit().spent_keys.read(in)) return false;
  if (version >= kJobEndsVersion && !ends.read(in)) return false;
  if (version >= kTriesVersion && !tries.read(in)) return false;
  if (version > kBatchesVersion && version < kFirstAddsVersion) return false;
  if (version >= kBatchesVersion &&
      !rare_.edit().batches.edit().applied.read(in, version >= kFirstAddsVersion))
    return false;
  if (has_steps && !read_fields(in, PlainFields{}, has_takers)) return false;
  if (has_takers && !share_groups_.edit().read_takers(in)) return false;
  if (has_steps &&
      !read_fields(in, PlainFields{}, rare_.edit().steps.edit(), rare_.edit().child_jobs.edit().children,
                   rare_.edit().child_jobs.edit().calls))
    return false;
  if (!in.at_end()) return false;
  if (log_start_ < Offset(0) || log_start_ > high_watermark_) return false;
  const bool has_epochs = !epochs_.starts().empty();
  if (has_epochs && epochs_.starts().back().offset > high_watermark_) return false;
  if (started_term_ != (has_epochs ? epochs_.starts().back().term : Term(0))) return false;
  return producers_.size() == 0 || producers_.by_age().rbegin()->first < high_watermark_;
}

}  // namespace kontiki::partition

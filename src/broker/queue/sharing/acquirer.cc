#include "broker/queue/sharing/acquirer.h"

#include "base/limits.h"
#include "broker/log/cursor.h"
#include "broker/queue/batch_cutter.h"
#include "broker/queue/lost_records.h"
#include "broker/queue/moves/moved_batch.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/compression.h"
#include "kafka/job_headers.h"
#include "metadata/levels.h"
#include "partition/redrive_marks.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kReadBytesMin = 4u << 10;  // at once
constexpr std::size_t kReadBytesMax = 128u << 10;
constexpr std::size_t kReadBytesPerRecord = 1024;  // expected
constexpr std::size_t kPassedBytesMax = 4u << 20;  // that one request reads without taking them
constexpr std::size_t kCutBytesMax = 64u << 20;    // that one request cuts down to make room in its answer
constexpr std::size_t kUsualCompression = 4;
constexpr std::int64_t kAwaitRepairMs = 1'000;
constexpr std::int64_t kAwaitLevelMs =
    100;  // IndexUpkeep wakes the takes sooner, unless their time to wait runs out
constexpr int kStepsForKeysMax =
    4;  // of an index that is behind, for a request that wants several jobs of a key

// Like Acquisition::take for a batch in which not every offset is a job of the group. A moved batch may have jobs that
// were sent back to other groups, and a held one may lack records. `bytes` counts what was unpacked.
bool take_own(share::Acquisition& acquisition, const RecordBatchView& batch, const std::string& group,
              std::size_t& bytes) {
  const bool names_groups = partition::may_name_groups(batch);
  bool has_taken = false;
  Offset behind = batch.base_offset();  // the last own job
  const auto pass_below = [&](Offset offset) {
    has_taken |= acquisition.take(behind - 1);
    acquisition.pass(offset - 1);
  };
  const auto unpacked =
      kafka::unpack_each(batch, limits::kRequestBytesMax, [&](const RecordBatchView::Record& record) {
        if (names_groups && !kafka::is_for_group(record, group)) return true;
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (offset > behind) pass_below(offset);
        behind = offset + 1;
        return true;
      });
  bytes += unpacked.value_or(kPassedBytesMax);
  if (!unpacked) behind = offset_behind(batch);
  pass_below(offset_behind(batch));
  return has_taken;
}

// Like Acquisition::take for a batch of which only these jobs are young enough. `aged` counts the others.
bool take_young(share::Acquisition& acquisition, const std::vector<Offset>& young, Offset last,
                std::int64_t& aged) {
  bool has_taken = false;
  for (const Offset offset : young) {
    aged += acquisition.pass(offset - 1);
    has_taken |= acquisition.take(offset);
  }
  aged += acquisition.pass(last);
  return has_taken;
}

}  // namespace

Acquirer::Acquirer(const SharePart& base, JobJournal& journal, Locks& locks, GroupStarts& starts,
                   IndexUpkeep& index_upkeep, QueueLimits& limits, TriesReader& tries)
    : SharePart(base),
      journal_(journal),
      locks_(locks),
      starts_(starts),
      index_upkeep_(index_upkeep),
      limits_(limits),
      tries_(tries),
      look_again_(shard_.deadlines(), [this] {
        awaiting_repair_.clear();
        host_.wake();
      }) {}

share::NextJobs Acquirer::next_jobs(const std::string& group, Offset end) {
  const share::JobIndex* index = log_.index(group);
  if (index == nullptr || !index->order().has_priorities) return {};
  const share::NextJobs next = index_upkeep_.indexes().next_jobs(group, end);
  if (next.must_wait) {
    index_upkeep_.tend_in(0);
    look_again_.within(kAwaitLevelMs);
  }
  return next;
}

bool Acquirer::allows_prefetch(const metadata::GroupSettings& settings) const {
  return shard_.cluster().level() >= metadata::kLevelOfPrefetch &&
         share::allows_prefetch(settings.delivery_count_limit, settings.limits);
}

share::Acquisition Acquirer::acquisition_for(const ShareRequest& request,
                                             const metadata::GroupSettings& settings, Offset end) {
  const share::NextJobs next = next_jobs(request.group, end);
  const bool is_halted = next.must_wait || settings.is_paused || host_.replica()->awaits_cleaning();
  return {log_.live(),
          request.group,
          share::Lock::of(request.member, request.taker,
                          request.lock_ms.value_or(settings.record_lock_duration_ms)),
          rules_of(settings),
          is_halted ? 0 : std::min(request.slots(), limits_.allowance(request.group, settings)),
          host_.log_start(),
          {.index = log_.index(request.group),
           .end = std::min(end, next.end),
           .several_of_a_key = request.several_of_a_key,
           .isolates_suspects = request.isolates_suspects,
           .priority = next.priority,
           .prefetch = is_halted || !allows_prefetch(settings) ? 0 : request.records_max - request.slots()}};
}

bool Acquirer::read_index(const ShareRequest& request, const metadata::GroupSettings& settings,
                          ShareDecision& decided) {
  const share::JobIndex* index = index_upkeep_.indexes().current(request.group, settings);
  if (index == nullptr) return false;
  // Further jobs of a key may stand far behind the first ready ones.
  const std::int64_t wanted =
      request.several_of_a_key ? std::int64_t{JobIndexes::kLookAhead} : request.records_max;
  JobIndexes::Read read = index_upkeep_.indexes().read(request.group, wanted, kPassedBytesMax);
  for (int step = 1; request.several_of_a_key && read.is_cut_short && step < kStepsForKeysMax; ++step)
    read = index_upkeep_.indexes().read(request.group, wanted, kPassedBytesMax);
  const bool is_behind =
      read.is_cut_short || read.pending ||
      ((index->ready() == 0 || index->awaits_keys()) && index_upkeep_.indexes().is_paging(request.group));
  is_behind ? index_upkeep_.tend_in(0) : index_upkeep_.changed();
  if (read.pending && index->ready() == 0) decided.pending = read.pending;
  decided.is_damaged = read.is_damaged && (index->ready() == 0 || index->awaits_keys());
  return is_behind;
}

bool Acquirer::has_jobs(const std::string& group) {
  const metadata::GroupSettings settings = settings_of(group);
  if (settings.is_paused || awaiting_repair_.contains(group)) return false;
  if (!log_.has_window(group)) return log_.live().room_of(group) > 0;  // a take begins it
  if (limits_.allowance(group, settings) == 0) return false;
  const ShareRequest request{.group = group, .records_max = 1};
  ShareDecision ignored;  // a pending read wakes tend()
  if (read_index(request, settings, ignored) || next_jobs(group, end_for(settings)).must_wait) return true;
  const share::Acquisition acquisition = acquisition_for(request, settings, end_for(settings));
  return acquisition.next(end_for(settings)).has_value() ||
         acquisition.is_out_of_room();  // a take gets the error
}

void Acquirer::acquire(const ShareRequest& request, const metadata::GroupSettings& settings,
                       share::Change& change, ShareAnswer& answer, ShareDecision& decided) {
  const auto add = [&](share::Change more) {
    locks_.take_on(more);
    change.decided_ms = std::max(change.decided_ms, more.decided_ms);
    if (!more.spent.empty()) change.spent = std::move(more.spent);
    if (!more.lock.member.empty()) change.lock = std::move(more.lock);
    std::ranges::move(more.parts, std::back_inserter(change.parts));
  };
  read_index(request, settings, decided);
  if (log_.index(request.group) != nullptr)
    add({.group = request.group,
         .start = {},
         .lock = {},
         .parts = index_upkeep_.leftovers_of(request.group, settings)});
  share::Acquisition acquisition = acquisition_for(request, settings, end_for(settings));
  read_batches(acquisition, request, settings, answer, decided);
  answer.acquired = acquisition.acquired();
  decided.records = share::records_in(answer.acquired);
  answer.ends_prefetch = decided.ends_prefetch = acquisition.ends_prefetch();
  if (acquisition.is_out_of_room()) starts_.note_without_room(request.group);
  answer.is_over_limit = acquisition.is_out_of_room() && answer.acquired.empty();
  answer.is_damaged = decided.is_damaged && answer.acquired.empty();
  if (answer.is_damaged) await_repair(request.group);
  note_delivered(request, settings, answer);
  journal_.time_tries(request.group, answer);
  add(limits_.spend(acquisition, request.group, settings));
}

void Acquirer::read_batches(share::Acquisition& acquisition, const ShareRequest& request,
                            const metadata::GroupSettings& settings, ShareAnswer& answer,
                            ShareDecision& decided) {
  const Offset end = end_for(settings);
  const bool has_index = log_.index(request.group) != nullptr;
  const PartitionLog records = host_.partition_log();
  const Isolation isolation = isolation_of(settings.reads_committed);
  std::size_t passed_bytes = 0, cut_bytes = 0;
  std::int64_t aged = 0, lost = 0;
  std::int64_t old_counted = 0;  // the part of acquisition.passed_old() that `aged` and `lost` count
  while (const auto at = acquisition.next(end)) {
    if (passed_bytes >= kPassedBytesMax) {
      log_.wake_at_next_entry();
      break;
    }
    if (const Offset sound = std::min(records.behind_lost(*at), end); sound > *at) {
      const std::int64_t before = acquisition.passed_old();
      lost += acquisition.pass(sound - 1);
      old_counted += acquisition.passed_old() - before;
      continue;
    }
    if (decided.bytes > request.bytes_max / 4 && cut_bytes < kCutBytesMax)
      cut_bytes += cut_batches(acquisition, answer, decided);
    const auto left =
        static_cast<std::size_t>(request.records_max - share::records_in(acquisition.acquired()));
    const std::size_t step = std::clamp(left * kReadBytesPerRecord, kReadBytesMin, kReadBytesMax);
    const ReadBudget budget{.step_bytes = step,
                            .bytes_max = request.bytes_max - std::min(request.bytes_max, decided.bytes),
                            .whole_first = request.is_first && answer.batches.empty(),
                            .is_for_workers = true};
    Stretch read = Cursor(records, *at, isolation).next(budget);
    if (read.pending) decided.pending = read.pending;
    decided.is_damaged |= read.error == kafka::ErrorCode::kKafkaStorageError;
    if (!read.was_read() || read.end == *at) break;  // or no more fits
    if (read.batches.empty()) acquisition.pass(read.end - 1);
    for (Entry& entry : read.batches) {
      Slice& bytes = entry.payload;
      const RecordBatchView batch = *RecordBatchView::parse(bytes.bytes());
      const Offset last = offset_behind(batch) - 1;
      const auto next = acquisition.next(end);
      if (!next || passed_bytes >= kPassedBytesMax) break;
      if (*next > last) continue;  // others have it
      if (*next < batch.base_offset()) acquisition.pass(batch.base_offset() - 1);
      limit_prefetch(acquisition, batch, *next);
      const bool lacks_records = std::cmp_less(batch.record_count(), entry.header.offset_count) &&
                                 (entry.header.index <= host_.replica()->log_start().index ||
                                  host_.partition().copy().is_promoted());
      if (!records.has_records(batch, isolation)) {
        acquisition.pass(last);
        passed_bytes += bytes.size();
      } else if (index_upkeep_.aged().is_old(entry.header.max_timestamp)) {
        const std::int64_t before = acquisition.passed_old();
        const bool has_taken = take_young(acquisition, index_upkeep_.aged().young_jobs_of(batch), last, aged);
        old_counted += acquisition.passed_old() - before;
        (has_taken ? decided.bytes : passed_bytes) += bytes.size();
        if (has_taken) answer.batches.push_back(std::move(bytes));
      } else if ((!has_index && partition::may_name_groups(batch)) || lacks_records
                     ? take_own(acquisition, batch, request.group, passed_bytes)
                     : acquisition.take(last)) {
        decided.bytes += bytes.size();
        answer.batches.push_back(std::move(bytes));
      }
    }
  }
  note_lost(shard_, host_.name(), request.group, Loss::kRetention, aged);
  if (host_.queue_settings().rules) lost += acquisition.passed_old() - old_counted;
  note_lost(shard_, host_.name(), request.group, Loss::kMissing, lost);
}

void Acquirer::limit_prefetch(share::Acquisition& acquisition, const RecordBatchView& batch, Offset from) {
  if (acquisition.may_prefetch())
    acquisition.end_prefetch_at(shard_.batch_cutter().first_with_few_tries(host_.id(), batch, from));
}

std::size_t Acquirer::cut_batches(const share::Acquisition& acquisition, ShareAnswer& answer,
                                  ShareDecision& decided) {
  std::size_t looked_at = 0;
  for (; answer.cut_batches < answer.batches.size(); ++answer.cut_batches) {
    Slice& batch = answer.batches[answer.cut_batches];
    const std::size_t before = batch.size();
    looked_at +=
        before * (RecordBatchView::parse(batch.bytes())->codec() == Codec::kNone ? 1 : kUsualCompression);
    batch = shard_.batch_cutter().cut(host_.id(), batch, acquisition.acquired());
    decided.bytes -= before - batch.size();
  }
  return looked_at;
}

void Acquirer::note_delivered(const ShareRequest& request, const metadata::GroupSettings& settings,
                              ShareAnswer& answer) {
  answer.lock_ms = request.lock_ms.value_or(settings.record_lock_duration_ms);
  answer.tries = settings.delivery_count_limit;
  answer.has_priorities = settings.limits.has_priorities;
  answer.allows_prefetch = allows_prefetch(settings);
  tries_.delivered(answer);
  ShareMetrics& metrics = shard_.metrics().share;
  for (const share::Part& part : answer.acquired)
    (part.deliveries == 1 ? metrics.delivered : metrics.delivered_again) +=
        static_cast<std::uint64_t>(part.last - part.first + 1);
}

std::optional<share::Change> Acquirer::acquire_uncommitted(const ShareRequest& request, ShareAnswer& answer) {
  if (is_early_take(request.group, request.taker)) return std::nullopt;
  const Offset end = host_.partition().log_end_offset();
  const share::JobIndex* index = log_.index(request.group);
  if (!log_.may_decide() || (index != nullptr && index->end() >= end && index->ready() == 0))
    return std::nullopt;
  const metadata::GroupSettings settings = settings_of(request.group);
  ShareDecision ignored;  // a pending read wakes tend()
  read_index(request, settings, ignored);
  const bool has_index = log_.index(request.group) != nullptr;
  share::Acquisition acquisition = acquisition_for(request, settings, end);
  if (settings.reads_committed && host_.partition().last_stable_offset() < host_.partition().high_watermark())
    return std::nullopt;
  std::size_t bytes = 0;
  for (const Slice& payload : log_.uncommitted()) {
    const RecordBatchView batch = *RecordBatchView::parse(payload.bytes());
    const Offset last = batch.base_offset() + std::int64_t{batch.last_offset_delta()};
    const auto next = acquisition.next(end);
    // An older record comes first.
    if (!next || *next < batch.base_offset()) break;
    if (batch.is_control() || (settings.reads_committed && batch.is_transactional())) break;
    if (!has_index && partition::may_name_groups(batch)) break;  // its jobs may be for another group
    if (*next > last) continue;
    if (index_upkeep_.aged().is_old(batch.max_timestamp())) break;
    bytes += payload.size();
    if (bytes > request.bytes_max && !answer.batches.empty()) break;
    limit_prefetch(acquisition, batch, *next);
    if (acquisition.take(last)) answer.batches.push_back(payload);
  }
  if (answer.batches.empty()) return std::nullopt;
  answer.acquired = acquisition.acquired();
  note_delivered(request, settings, answer);
  journal_.time_tries(request.group, answer);
  share::Change change = limits_.spend(acquisition, request.group, settings);
  locks_.take_on(change);
  return change;
}

// has_jobs() is false meanwhile, or a waiting take would ask again without a pause.
void Acquirer::await_repair(const std::string& group) {
  awaiting_repair_.insert(group);
  look_again_.within(kAwaitRepairMs);
}

}  // namespace kontiki::broker

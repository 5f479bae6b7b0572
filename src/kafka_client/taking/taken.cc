#include "kafka_client/taking/taken.h"

#include "base/log.h"
#include "base/printable.h"
#include "kafka/compression.h"
#include "kafka_client/reader.h"
#include "kafka_client/taking/settle.h"
#include "model/job_option_headers.h"
#include "model/record_batch.h"

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kGapSearchBytesMax = 16u << 20;  // the gaps of a larger batch show when it is unpacked

struct JobMemory {
  std::shared_ptr<const QueueName> name;
  std::vector<Slice> batches;
};

Priority level_of_taken(const records::RecordView& record) {
  std::optional<std::string_view> last;
  for (const auto& [name, value] : record.headers)
    if (name == kPriorityHeader) last = value;
  return priority_in_header(last);
}

std::shared_ptr<const std::map<std::int64_t, Slice>> steps_in_take(
    const kafka::TakeJobsResponse::Partition& taken) {
  auto steps = std::make_shared<std::map<std::int64_t, Slice>>();
  for (const auto& job : taken.steps) steps->emplace(job.offset, job.steps);
  for (const std::int64_t job : taken.with_steps) steps->try_emplace(job);
  return steps;
}

}  // namespace

Taken::Taken(std::size_t queue, QueueName name, JobProtocol& protocol, const JobProtocol::Answer& answer)
    : queue_(queue),
      name_(std::make_shared<const QueueName>(std::move(name))),
      protocol_(&protocol),
      take_(answer.take),
      lock_ms_(answer.response.lock_ms),
      tries_(answer.response.tries),
      has_priorities_(answer.response.has_priorities),
      keeps_results_(answer.response.keeps_results),
      keeps_steps_(answer.response.keeps_steps),
      grants_own_tries_(answer.response.grants_own_tries),
      allows_prefetch_(answer.response.allows_prefetch),
      needs_slot_(answer.response.needs_slot) {
  for (const auto& one : answer.response.partitions) {
    Part part{one.partition_index, one.records ? one.records->whole() : Slice()};
    for (const auto& range : one.acquired_records)
      for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset)
        part.open.insert_or_assign(part.open.end(), offset, range.delivery_count);
    if (one.tells_suspects)
      part.suspects =
          std::make_shared<const std::set<std::int64_t>>(one.suspects.begin(), one.suspects.end());
    if (!one.with_steps.empty()) part.with_steps = steps_in_take(one);
    find_gaps(part);
    is_compressed_ = is_compressed_ || records::has_compressed(part.batches);
    if (!part.open.empty()) parts_.push_back(std::move(part));
  }
}

Receipt Taken::receipt_of(const Part& part, std::int64_t offset, std::int16_t deliveries) const {
  return take_.for_job(part.partition, offset, deliveries);
}

Taken::Locked Taken::locked() const {
  if (!has_more() || !protocol_->gives_back()) return {};
  Locked all{name_, take_};
  for (const Part& part : parts_)
    for (const auto& [offset, deliveries] : part.open)
      all.jobs.push_back({offset, part.partition, deliveries});
  return all;
}

// Only a batch with fewer records than offsets has gaps.
void Taken::find_gaps(Part& part) {
  Bytes rest = part.batches.bytes();
  while (const auto batch = RecordBatchView::parse(rest)) {
    rest = rest.subspan(batch->size());
    if (batch->record_count() > batch->last_offset_delta() || batch->crc() != batch->computed_crc()) continue;
    const std::int64_t base = batch->base_offset().value;
    std::map<std::int64_t, std::int16_t> gaps(
        part.open.lower_bound(base), part.open.upper_bound(base + std::max(batch->last_offset_delta(), 0)));
    const auto is_there = [&](const RecordBatchView::Record& record) {
      gaps.erase(base + record.offset_delta);
      return true;
    };
    if (!kafka::unpack_each(*batch, kGapSearchBytesMax, is_there)) continue;
    for (const auto& [offset, deliveries] : gaps) {
      leftovers_.push_back({receipt_of(part, offset, deliveries), Verdict::Kind::kAccept});
      part.open.erase(offset);
    }
  }
}

void Taken::close_through(Part& part, std::int64_t last, Verdict::Kind kind) {
  for (auto at = part.open.begin(); at != part.open.end() && at->first <= last; at = part.open.erase(at))
    leftovers_.push_back({.receipt = receipt_of(part, at->first, at->second),
                          .kind = kind,
                          .keeps_place = kind == Verdict::Kind::kGiveBack});
}

Taken Taken::split_off(bool is_last) {
  Taken one(lock_ms_);
  one.queue_ = queue_;
  one.name_ = name_;
  one.protocol_ = protocol_;
  one.take_ = take_;
  one.keeps_results_ = keeps_results_;
  one.keeps_steps_ = keeps_steps_;
  one.is_compressed_ = is_compressed_;
  one.tries_ = tries_;
  one.grants_own_tries_ = grants_own_tries_;
  one.allows_prefetch_ = allows_prefetch_;
  one.has_priorities_ = has_priorities_;
  if (has_more()) {
    Part& part = parts_.front();
    // The batches of earlier jobs are not unpacked again.
    for (auto batch = RecordBatchView::parse(part.batches.bytes());
         batch && batch->base_offset().value + batch->last_offset_delta() < part.open.begin()->first;
         batch = RecordBatchView::parse(part.batches.bytes()))
      part.batches = part.batches.sub(batch->size());
    one.parts_.push_back({part.partition, part.batches, {}, part.suspects, part.with_steps});
    one.parts_.back().open.insert(part.open.extract(part.open.begin()));
    if (part.open.empty()) parts_.pop_front();
  }
  for (; is_last && has_more(); parts_.pop_front())
    close_through(parts_.front(), INT64_MAX, Verdict::Kind::kGiveBack);
  one.leftovers_ = std::exchange(leftovers_, {});
  return one;
}

std::vector<Job> Taken::unpack_next(std::size_t memory_bytes) {
  Part& part = parts_.front();
  const auto batch = RecordBatchView::parse(part.batches.bytes());
  const std::int64_t last = batch ? batch->base_offset().value + batch->last_offset_delta() : INT64_MAX;
  const records::Selection selection{
      .wanted = [&](std::int64_t offset) { return offset <= last && part.open.contains(offset); },
      .memory_bytes = memory_bytes};
  Result<records::FetchedRecords, records::Unreadable> fetched =
      unexpected(records::Unreadable{part.open.begin()->first, last});
  if (batch)
    fetched = records::unpack(name_->topic, part.partition, part.batches.sub(0, batch->size()), selection);
  std::vector<Job> jobs;
  if (fetched) {
    const auto memory = std::make_shared<const JobMemory>(JobMemory{name_, std::move(fetched->memory)});
    jobs.reserve(fetched->records.size());
    for (records::RecordView& record : fetched->records) {
      const auto held = part.open.extract(record.offset);
      if (held.empty()) continue;  // a producer has written the offset twice
      std::erase_if(record.headers, [](const auto& header) { return is_steps_header(header.first); });
      jobs.push_back({std::move(record), receipt_of(part, held.key(), held.mapped()), memory});
      jobs.back().has_steps = part.with_steps != nullptr && part.with_steps->contains(held.key());
      if (jobs.back().has_steps) jobs.back().steps = part.with_steps->at(held.key());
      if (tries_ != 0) jobs.back().is_last_try = tries_ > 0 && held.mapped() >= tries_;
      if (grants_own_tries_ && jobs.back().is_last_try.value_or(false))
        jobs.back().is_last_try =
            held.mapped() >=
            std::min(own_limit_among(jobs.back().record.headers, kTriesHeader).value_or(0), kOwnTriesMax);
      if (part.suspects != nullptr && jobs.back().is_last_try.value_or(false) && held.mapped() > 1)
        jobs.back().is_suspect = part.suspects->contains(held.key());
      if (has_priorities_) jobs.back().priority = level_of_taken(jobs.back().record);
    }
    close_through(part, fetched->next_offset - 1, Verdict::Kind::kAccept);
  } else {
    if (!problem_) problem_ = problem_of(fetched.error(), {name_->topic, part.partition});
    close_through(part, fetched.error().first_offset - 1, Verdict::Kind::kAccept);
    close_through(part, fetched.error().last_offset, Verdict::Kind::kRelease);
  }
  has_given_jobs_ = has_given_jobs_ || !jobs.empty();
  if (part.open.empty())
    parts_.pop_front();
  else if (part.open.begin()->first > last)
    part.batches = part.batches.sub(batch->size());
  return jobs;
}

// A failure costs the worker none of its jobs: the locks of these offsets end by themselves.
Task<> Taken::settle_leftovers(Client& client) {
  if (leftovers_.empty()) co_return;
  std::vector<Verdict> verdicts = std::exchange(leftovers_, {});
  for (Verdict& verdict : verdicts)
    if (problem_ && verdict.kind == Verdict::Kind::kRelease) verdict.reason = problem_->message;
  const auto rulings = co_await settle(client, *name_, verdicts, protocol_);
  const auto failed = std::ranges::find_if(rulings, [](const Outcome<Ruling>& one) { return !one; });
  if (failed != rulings.end())
    log(LogLevel::kWarning, "A take leaves offsets locked that it did not hand out: {}",
        printable(failed->error().message));
  if (problem_ && !has_given_jobs_) co_await unexpected(*problem_);
}

}  // namespace kontiki::kafka_client

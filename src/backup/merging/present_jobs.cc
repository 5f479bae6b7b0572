#include "backup/merging/present_jobs.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "kafka/first_place.h"
#include "kafka/job_headers.h"
#include "model/job_batch_headers.h"
#include "model/time_headers.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <string_view>

namespace kontiki::backup {
namespace {

std::string_view job_id_in(const RecordView& record) {
  return header_in(record, kDeliveryIdHeader)
      .value_or(header_in(record, kafka::kUniqueIdHeader).value_or(""));
}

std::int64_t redrives_in(const RecordView& record) {
  const std::string_view digits = header_in(record, kafka::kRedrivesHeader).value_or("0");
  std::int64_t count = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), count);
  return count;
}

}  // namespace

// The content counts too, because a client may pass the headers of a job on to another one.
PresentJobs::Print PresentJobs::print_of(const RecordView& record, const std::string& place) {
  const std::hash<std::string_view> hash;
  const std::string name = place + ' ' + std::string(job_id_in(record));
  return {hash(name), hash(record.value.value_or("")) ^
                          crc32c(as_bytes(record.key.value_or("")), crc32c(as_bytes(name)))};
}

// A result lacks the content of its job, so the job's timestamp stands in for that.
PresentJobs::Print PresentJobs::print_of_result(std::string_view place, std::string_view id,
                                                std::int64_t timestamp_ms) {
  const std::hash<std::string_view> hash;
  return {hash(place), hash(id) ^ static_cast<std::size_t>(timestamp_ms)};
}

// A place in an earlier queue ends with that queue's id, so that no look-up of an offset finds it.
std::string PresentJobs::in_its_queue(std::string place, bool is_saved) const {
  if (is_saved && earlier_id_) place += '/' + earlier_id_->text();
  return place;
}

std::string PresentJobs::place_of(const RecordView& record, std::int32_t partition, std::int64_t offset,
                                  bool is_saved) const {
  const auto named = first_place_in(record, queue_);
  return in_its_queue(named ? std::string(*named) : kafka::first_place(queue_, partition, offset), is_saved);
}

PresentJobs::Print PresentJobs::print_of_letter(const RecordView& record,
                                                const kafka::DeadLetter& letter) const {
  const std::string place = place_of(record, letter.partition, letter.offset, letter.topic_id == earlier_id_);
  // The letter of another group says nothing about the queue's own job.
  return print_of(record, letter.group == queue_ ? place : place + ' ' + letter.group);
}

std::string PresentJobs::first_place_of(const RecordView& job) const {
  return place_of(job, job.partition, job.offset, true);
}

void PresentJobs::add(std::vector<Print>& into, const RecordView& record, Print print) {
  CHECK(!is_sealed_);
  into.push_back(print);
  if (redrives_in(record) == 0 || job_id_in(record).empty()) return;
  std::int64_t& highest = redrives_[print_of(record, "")];
  highest = std::max(highest, redrives_in(record));
}

void PresentJobs::add_unfinished(const RecordView& job) {
  add(open_, job, print_of(job, place_of(job, job.partition, job.offset, false)));
}

void PresentJobs::add_accepted(const RecordView& job) {
  add(accepted_, job, print_of(job, place_of(job, job.partition, job.offset, false)));
}

void PresentJobs::add_open(const RecordView& record, const kafka::DeadLetter& letter) {
  const Print print = print_of_letter(record, letter);
  add(open_, record, print);
  if (letter.group != queue_ || letter.partition != 0) return;
  if (letter.is_pointer || header_in(record, kBatchHeader) || header_in(record, kAfterHeader))
    batch_jobs_with_letters_.insert(letter.offset);
  if (letter.reason == kReasonOfDeadFollower)
    dead_followers_[print] = {letter.offset, record.partition, record.offset};
}

void PresentJobs::add_result(const RecordView& result, const kafka::ResultJob& job) {
  CHECK(!is_sealed_);
  const auto add_at = [&](std::string place) {
    results_.push_back(print_of_result(in_its_queue(std::move(place), job.queue_id == earlier_id_),
                                       result.key.value_or(""), job.timestamp_ms));
  };
  add_at(kafka::first_place(queue_, job.partition, job.offset));
  if (const auto first = first_place_in(result, queue_)) add_at(std::string(*first));
  if (result.key) result_times_.emplace_back(std::hash<std::string_view>()(*result.key), job.timestamp_ms);
}

void PresentJobs::seal() {
  std::ranges::sort(results_);
  std::ranges::sort(result_times_);
  std::ranges::sort(open_);
  std::ranges::sort(accepted_);
  is_sealed_ = true;
}

// The saved job's own header does not count, because a client may have passed it on to several jobs at once.
bool PresentJobs::has_result(const RecordView& job) const {
  const std::string place = in_its_queue(kafka::first_place(queue_, job.partition, job.offset), true);
  return std::ranges::binary_search(results_, print_of_result(place, job_id_in(job), job.timestamp_ms));
}

bool PresentJobs::has_id(const RecordView& record) {
  return !job_id_in(record).empty();
}

// A redrive gives its job the current time. The result of an older job with the same id says nothing about the letter.
bool PresentJobs::has_later_result(const RecordView& letter) const {
  const std::size_t id = std::hash<std::string_view>()(job_id_in(letter));
  const auto later = std::ranges::lower_bound(result_times_, std::pair(id, letter.timestamp_ms));
  return has_id(letter) && later != result_times_.end() && later->first == id;
}

bool PresentJobs::was_redriven(const RecordView& record) const {
  const auto highest = redrives_.find(print_of(record, ""));
  return highest != redrives_.end() && highest->second > redrives_in(record);
}

bool PresentJobs::has_job(const RecordView& job) const {
  CHECK(is_sealed_);
  const Print print = print_of(job, first_place_of(job));
  return std::ranges::binary_search(open_, print) || std::ranges::binary_search(accepted_, print) ||
         has_result(job) || was_redriven(job);
}

std::optional<PresentJobs::DeadFollower> PresentJobs::dead_follower(const RecordView& job) const {
  if (dead_followers_.empty()) return std::nullopt;
  const auto found = dead_followers_.find(print_of(job, first_place_of(job)));
  return found == dead_followers_.end() ? std::nullopt : std::optional(found->second);
}

bool PresentJobs::has_letter(const RecordView& record, const kafka::DeadLetter& letter) const {
  CHECK(is_sealed_);
  return std::ranges::binary_search(open_, print_of_letter(record, letter)) || was_redriven(record) ||
         (letter.group == queue_ && has_later_result(record));
}

}  // namespace kontiki::backup

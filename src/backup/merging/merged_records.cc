#include "backup/merging/merged_records.h"

#include "backup/files/shared.h"
#include "backup/restoring/restore_plan.h"
#include "kafka/job_headers.h"
#include "metadata/settings/queue_configs.h"
#include "model/time_headers.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>

namespace kontiki::backup {
namespace {

// A ttl counts from the timestamp, or from the end of the delay.
std::optional<std::int64_t> end_of_ttl(const RecordView& job) {
  const auto header = header_in(job, kTtlHeader);
  const auto ttl_ms = header ? read_milliseconds(as_bytes(*header)) : std::nullopt;
  if (!ttl_ms || job.timestamp_ms < 0) return std::nullopt;
  return std::max(std::min(job.timestamp_ms, kTooLargeMs), due_time_in(job)) + *ttl_ms;
}

void erase_headers_named(RecordView& record, std::string_view name) {
  std::erase_if(record.headers, [name](const auto& header) { return header.first == name; });
}

}  // namespace

MergedRecords::MergedRecords(const SavedTopic& target, std::int64_t now_ms)
    : now_ms_(now_ms), has_append_times_(target.value_of(kTimestampType) == kAppendTime) {
  if (const auto rules = metadata::queue_rules(target.settings)) {
    is_queue_ = true;
    drops_repeats_ = rules->drops_repeats();
    unique_ms_ = rules->unique_ms;
  }
  if (target.value_of("retention.unfinished") != "true") retention_ms_ = target.retention("retention.ms");
}

void MergedRecords::note(std::int64_t line, const RecordView& record) {
  if (!drops_repeats_ || header_in(record, kafka::kRedrivesHeader)) return;
  if (const auto id = header_in(record, kafka::kUniqueIdHeader))
    last_lines_[std::hash<std::string_view>()(*id)] = line;
}

bool MergedRecords::has_expired(const RecordView& job) const {
  return is_queue_ && end_of_ttl(job).value_or(INT64_MAX) <= now_ms_;
}

// The queue has stored each saved job, so none of them repeats another. A redriven job holds no id.
bool MergedRecords::would_hold_id(std::int64_t line, const RecordView& job, std::string_view id) const {
  const auto last = last_lines_.find(std::hash<std::string_view>()(id));
  const bool is_over = unique_ms_ > 0 && job.timestamp_ms >= 0 && now_ms_ - job.timestamp_ms > unique_ms_;
  return last != last_lines_.end() && last->second == line && !is_over && !has_expired(job);
}

// Its ttl ends at the same time as before.
void MergedRecords::renew(RecordView& record, std::string& text) const {
  const auto end_ms = is_queue_ ? end_of_ttl(record) : std::nullopt;
  record.timestamp_ms = now_ms_;
  if (!end_ms) return;
  text = std::to_string(std::max<std::int64_t>(*end_ms - std::max(now_ms_, due_time_in(record)), 1));
  erase_headers_named(record, kTtlHeader);
  record.headers.emplace_back(kTtlHeader, text);
}

void MergedRecords::fit(std::int64_t line, RecordView& record, std::string& text) const {
  const auto id = drops_repeats_ ? header_in(record, kafka::kUniqueIdHeader) : std::nullopt;
  if (id && !would_hold_id(line, record, *id)) {
    // A job without another id is known by its unique one.
    if (!header_in(record, kDeliveryIdHeader)) record.headers.emplace_back(kDeliveryIdHeader, *id);
    erase_headers_named(record, kafka::kUniqueIdHeader);
  }
  // Each record gets at least half of the retention for its delivery.
  const bool is_old =
      retention_ms_ >= 0 && record.timestamp_ms >= 0 && now_ms_ - record.timestamp_ms > retention_ms_ / 2;
  if (is_old || has_append_times_) renew(record, text);
}

}  // namespace kontiki::backup

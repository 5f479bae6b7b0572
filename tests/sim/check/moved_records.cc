#include "sim/check/moved_records.h"

#include "model/record_headers.h"

#include <fmt/format.h>

#include <set>

namespace kontiki::sim {
namespace {

struct LoggedRecord {
  std::int64_t offset = 0;
  std::int64_t appended_ms = 0;
  std::string value;
  std::map<std::string_view, std::string_view> headers = {};
};

std::vector<LoggedRecord> logged_records(std::span<const Slice> log) {
  std::vector<LoggedRecord> all;
  for (const Slice& payload : log) {
    const RecordBatchView batch = *RecordBatchView::parse(payload.bytes());
    if (batch.is_control()) continue;
    batch.for_each([&](const RecordBatchView::Record& record) {
      all.push_back({batch.base_offset().value + record.offset_delta, batch.max_timestamp(),
                     std::string(as_text(record.value.value_or(Bytes())))});
      for_each_header(record, [&](const RecordHeader& header) {
        all.back().headers[header.name] = as_text(header.value.value_or(Bytes()));
      });
      return true;
    });
  }
  return all;
}

}  // namespace

std::string MovedRecords::check_copies(std::span<const std::vector<Slice>> logs,
                                       bool are_clocks_right) const {
  std::set<std::string> copied;
  for (std::size_t partition = 0; partition < logs.size(); ++partition)
    for (const LoggedRecord& record : logged_records(logs[partition])) {
      const auto sent = delayed_.find(record.value);
      if (sent == delayed_.end() ||
          static_cast<std::size_t>(sent->second.partition) % logs.size() != partition)
        return fmt::format("the record {:.20} does not belong into partition {}", record.value, partition);
      if (!copied.insert(record.value).second)
        return fmt::format("the record {:.20} is copied twice", record.value);
      if (are_clocks_right && record.appended_ms < sent->second.due_ms)
        return fmt::format("the record {:.20} is copied {} ms early", record.value,
                           sent->second.due_ms - record.appended_ms);
    }
  for (const auto& [value, sent] : delayed_)
    if (!copied.contains(value)) return fmt::format("the record {:.20} is never copied", value);
  return {};
}

std::string MovedRecords::read_dead_letters(std::span<const std::vector<Slice>> logs) {
  letters_.clear();
  for (const std::vector<Slice>& log : logs)
    for (LoggedRecord& record : logged_records(log)) {
      const std::string name = fmt::format(
          "{} {}-{} {}", record.headers["__dlq.errors.group"], record.headers["__dlq.errors.topic"],
          record.headers["__dlq.errors.partition"], record.headers["__dlq.errors.offset"]);
      if (!letters_.emplace(name, record.value).second) return name + " has two dead letters";
    }
  return {};
}

std::string MovedRecords::check_source(const std::string& group, const std::string& topic,
                                       const PartitionKey& key, std::span<const Slice> log,
                                       const ShareHistory& history) const {
  for (const LoggedRecord& record : logged_records(log)) {
    const std::string name = fmt::format("{} {}-{} {}", group, topic, key.partition, record.offset);
    const auto letter = letters_.find(name);
    if (letter == letters_.end() && !history.may_be_accepted(group, key, record.offset))
      return name + " is not accepted and has no dead letter";
    if (letter != letters_.end() && letter->second != record.value)
      return name + " has a dead letter with another value";
  }
  return {};
}

}  // namespace kontiki::sim

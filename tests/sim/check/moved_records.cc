#include "sim/check/moved_records.h"

#include "model/record_headers.h"
#include "partition/command.h"
#include "sim/check/job_order.h"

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

// The entries that end the records of a group.
struct Endings {
  struct Ending {
    Index entry;
    bool is_letter = false;
  };
  Offset begin{0};
  std::map<std::int64_t, Ending> first;  // by offset
};

Endings endings_of(const std::string& group, const FoundLog& log) {
  Endings endings;
  for (const Entry& entry : log.entries) {
    const auto command =
        entry.header.kind == EntryKind::kCommand ? partition::decode(entry.payload.bytes()) : std::nullopt;
    const auto* change = command ? std::get_if<share::Change>(&*command) : nullptr;
    if (change == nullptr || change->group != group) continue;
    if (change->kind == share::Change::Kind::kBegin) endings.begin = change->start;
    for (const share::Part& part : change->parts) {
      const bool is_letter = part.state == share::State::kArchiving;
      if (!is_letter && part.state != share::State::kFinished) continue;
      for (std::int64_t at = part.first.value; at <= part.last.value; ++at)
        endings.first.try_emplace(at, Endings::Ending{entry.header.index, is_letter});
    }
  }
  return endings;
}

// Once a replica knows that a record is a dead letter, it must keep the record, also through a purge.
bool is_gone_in_time(const Endings& endings, const Losses& losses, Offset offset) {
  const auto ending = endings.first.find(offset.value);
  if (ending == endings.first.end()) return offset < endings.begin;
  const auto& [entry, is_letter] = ending->second;
  return is_letter ? losses.was_lost_before(offset, entry) : offset < losses.gone_below(entry);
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
      if (cancelled_.contains(id_of(record.value)))
        return fmt::format("the record {:.20} is copied though it was cancelled", record.value);
      if (!copied.insert(record.value).second)
        return fmt::format("the record {:.20} is copied twice", record.value);
      if (are_clocks_right && record.appended_ms < sent->second.due_ms)
        return fmt::format("the record {:.20} is copied {} ms early", record.value,
                           sent->second.due_ms - record.appended_ms);
    }
  for (const auto& [value, sent] : delayed_)
    if (!copied.contains(value) && !cancelled_.contains(id_of(value)))
      return fmt::format("the record {:.20} is never copied", value);
  return {};
}

std::string MovedRecords::cancelled(const std::string& id) {
  return cancelled_.insert(id).second ? "" : fmt::format("the record {} is cancelled twice", id);
}

std::string MovedRecords::taking_letters(std::int32_t partition, std::int64_t first, std::int64_t end,
                                         bool drops) {
  const std::int64_t before = std::exchange(taken_below_[partition], end);
  for (std::int64_t at = first; at < end && !drops; ++at) redriven_.emplace(partition, at);
  return first == before ? ""
                         : fmt::format("the letters of partition {} go on at {}, and not at {}", partition,
                                       first, before);
}

// Several groups may have a letter of the same record, so values are counted.
std::string MovedRecords::check_redriven(std::span<const std::vector<Slice>> letters,
                                         std::span<const std::vector<Slice>> target) const {
  std::map<std::string, int> missing;
  for (std::size_t partition = 0; partition < letters.size(); ++partition)
    for (const LoggedRecord& record : logged_records(letters[partition]))
      if (redriven_.contains({static_cast<std::int32_t>(partition), record.offset})) ++missing[record.value];
  for (const std::vector<Slice>& log : target)
    for (const LoggedRecord& record : logged_records(log))
      // A letter has no copy if retention took its record on the leader of that time. A later leader may still have it.
      if (--missing[missing[record.value] > 0 ? record.value : ""] < 0)
        return fmt::format("the letter {:.20} comes back too often", record.value);
  for (const auto& [value, count] : missing)
    if (count > 0) return fmt::format("the letter {:.20} never comes back", value);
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
                                       const PartitionKey& key, const FoundLog& log, const Losses& losses,
                                       const ShareHistory& history) const {
  std::vector<Slice> batches;
  const bool sets_aside = !keeps_jobs_in_place(log);
  std::set<std::int64_t> set_aside;  // their copies are the jobs
  for (const Entry& entry : log.entries) {
    if (entry.header.kind != EntryKind::kData) continue;
    batches.push_back(entry.payload);
    const RecordBatchView batch = *RecordBatchView::parse(entry.payload.bytes());
    batch.for_each([&](const RecordBatchView::Record& record) {
      if (sets_aside && is_set_aside(batch, record))
        set_aside.insert(entry.header.base_offset.value + record.offset_delta);
      return true;
    });
  }
  const Endings endings = endings_of(group, log);
  for (const LoggedRecord& record : logged_records(batches)) {
    if (set_aside.contains(record.offset)) continue;
    const std::string name = fmt::format("{} {}-{} {}", group, topic, key.partition, record.offset);
    const auto is_gone = [&] { return is_gone_in_time(endings, losses, Offset(record.offset)); };
    const auto letter = letters_.find(name);
    if (letter == letters_.end() && !history.may_be_accepted(group, key, record.offset) && !is_gone())
      return name + " is not accepted and has no dead letter";
    // The letter of a record that is gone only points to it.
    if (letter != letters_.end() && letter->second != record.value && !(letter->second.empty() && is_gone()))
      return name + " has a dead letter with another value";
  }
  return {};
}

}  // namespace kontiki::sim

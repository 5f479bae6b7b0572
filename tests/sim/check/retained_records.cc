#include "sim/check/retained_records.h"

#include "model/record_batch.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <vector>

namespace kontiki::sim {

// Returns the end of the batch.
Offset RetainedRecords::add(Records& records, Offset base, Bytes batch) {
  const auto view = RecordBatchView::parse(batch);
  CHECK(view.has_value());
  if (!view->is_control())
    view->for_each([&](const RecordBatchView::Record& record) {
      const Bytes value = record.value.value_or(Bytes{});
      records[base + record.offset_delta] = {.key = std::string(as_text(record.key.value_or(Bytes{}))),
                                             .value_digest = XXH3_64bits(value.data(), value.size()),
                                             .timestamp_ms = record.timestamp,
                                             .deletes = !record.value};
      return true;
    });
  return base + view->last_offset_delta() + 1;
}

void RetainedRecords::expires(const Uuid& id, std::size_t node, std::int64_t through_ms) {
  std::int64_t& known = topics_.at(id).expired_through_ms[node];
  known = std::max(known, through_ms);
}

std::int64_t RetainedRecords::expired_through_ms(const Uuid& id) const {
  const Followed& topic = topics_.at(id);
  std::vector<std::int64_t> times;
  times.reserve(topic.expired_through_ms.size());
  for (const auto& [node, through_ms] : topic.expired_through_ms) times.push_back(through_ms);
  if (times.size() < topic.rules.witnesses) return std::numeric_limits<std::int64_t>::min();
  std::ranges::sort(times, std::greater());
  return times[topic.rules.witnesses - 1];
}

void RetainedRecords::acknowledged(const PartitionKey& key, Offset base, Bytes batch) {
  add(partitions_[key].acknowledged, base, batch);
}

void RetainedRecords::fetched(const PartitionKey& key, Offset asked, Bytes batches) {
  Partition& partition = partitions_[key];
  Records got;
  Offset end = asked;
  while (!batches.empty()) {
    const auto view = RecordBatchView::parse(batches);
    CHECK(view.has_value());
    end = add(got, view->base_offset(), batches.first(view->size()));
    batches = batches.subspan(view->size());
  }
  for (Offset at = asked; at < end; ++at)
    if (!got.contains(at)) partition.passed.insert(at);
  for (const auto& [offset, record] : got)
    if (partition.fetched.try_emplace(offset, record).first->second != record)
      partition.contradiction = fmt::format("{}: offset {} has had two records", key.text(), offset.value);
}

void RetainedRecords::reset(const PartitionKey& key, Offset asked, Offset start) {
  Offset& known = partitions_[key].resets.try_emplace(asked, start).first->second;
  known = std::max(known, start);
  starts_at(key, start);
}

void RetainedRecords::starts_at(const PartitionKey& key, Offset start) {
  Offset& known = partitions_[key].start;
  known = std::max(known, start);
}

std::string RetainedRecords::check_starts() {
  for (auto& [key, partition] : partitions_) {
    const std::int64_t through_ms = expired_through_ms(key.topic);
    const auto early_ms = [&](const Record& record) {
      return record.timestamp_ms - std::max<std::int64_t>(through_ms, 0);
    };
    // Compaction erases the time of a replaced record. So a later record that has expired may take the start past it.
    const auto is_early = [&](Records::const_iterator record, Offset start) {
      if (record->second.timestamp_ms <= through_ms) return false;
      const auto has_expired = [&](const auto& later) { return later.second.timestamp_ms <= through_ms; };
      const Records& all = partition.acknowledged;
      return !why_it_stays(key, record->first).empty() ||
             std::none_of(record, all.lower_bound(std::max(start, record->first)), has_expired);
    };
    for (const auto& [asked, start] : partition.resets)
      if (const auto next = partition.acknowledged.find(asked);
          next != partition.acknowledged.end() && is_early(next, start))
        return fmt::format("{}: a consumer at offset {} was sent to {}, {} ms before its next record expires",
                           key.text(), asked.value, start.value, early_ms(next->second));
    partition.resets.clear();
    for (auto at = partition.acknowledged.lower_bound(partition.judged_below);
         at != partition.acknowledged.end() && at->first < partition.start; ++at) {
      if (is_early(at, partition.start))
        return fmt::format("{}: the start {} has passed offset {}, {} ms before it expires", key.text(),
                           partition.start.value, at->first.value, early_ms(at->second));
      // An earlier record may be acknowledged later.
      if (at->first == partition.judged_below) ++partition.judged_below;
    }
  }
  return {};
}

// Returns nothing if compaction may take the record.
std::string RetainedRecords::why_it_stays(const PartitionKey& key, Offset offset) const {
  const Records& all = partitions_.at(key).acknowledged;
  const auto at = all.find(offset);
  if (at == all.end()) return "nobody has written it";
  if (!topics_.at(key.topic).rules.may_be_compacted) return "the topic is not compacted";
  const auto replaces = [&](const auto& later) { return later.second.key == at->second.key; };
  if (at->second.deletes || std::any_of(std::next(at), all.end(), replaces)) return {};
  return "it is the newest record of key " + at->second.key;
}

std::string RetainedRecords::check_fetched() const {
  for (const auto& [key, partition] : partitions_) {
    if (!partition.contradiction.empty()) return partition.contradiction;
    for (const auto& [offset, record] : partition.fetched)
      if (const auto sent = partition.acknowledged.find(offset);
          sent == partition.acknowledged.end() || sent->second != record)
        return fmt::format("{}: a consumer got a record at offset {} that nobody wrote", key.text(),
                           offset.value);
    for (const Offset offset : partition.passed)
      if (const std::string why = why_it_stays(key, offset); !why.empty())
        return fmt::format("{}: a consumer passed offset {} without its record, but {}", key.text(),
                           offset.value, why);
  }
  return {};
}

std::string RetainedRecords::check_log(const PartitionKey& key, Offset start,
                                       std::span<const Slice> batches) const {
  const auto partition = partitions_.find(key);
  if (partition == partitions_.end()) return {};
  Records there;
  for (const Slice& batch : batches) {
    const auto view = RecordBatchView::parse(batch.bytes());
    CHECK(view.has_value());
    add(there, view->base_offset(), batch.bytes());
  }
  const Records& all = partition->second.acknowledged;
  // These keys have a value, and no later record.
  std::set<std::string> live;
  for (auto at = all.lower_bound(start); at != all.end(); ++at) {
    const auto& [offset, record] = *at;
    const auto found = there.find(offset);
    if (found != there.end() && found->second != record)
      return fmt::format("{}: offset {} has another record than was acknowledged", key.text(), offset.value);
    if (found != there.end() && record.deletes) {
      live.erase(record.key);
    } else if (found != there.end()) {
      live.insert(record.key);
    } else if (const std::string why = why_it_stays(key, offset); !why.empty()) {
      return fmt::format("{}: offset {} is gone behind the start {}, but {}", key.text(), offset.value,
                         start.value, why);
    } else if (record.deletes && live.contains(record.key)) {
      return fmt::format("{}: the deletion of key {} at offset {} is gone before its value", key.text(),
                         record.key, offset.value);
    }
  }
  return {};
}

}  // namespace kontiki::sim

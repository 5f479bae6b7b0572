#include "sim/check/newest_by_key.h"

#include "model/record_batch.h"

#include <fmt/format.h>
#include <xxhash.h>

namespace kontiki::sim {

void NewestByKey::add(Records& records, Offset base, Bytes batch) {
  const auto view = RecordBatchView::parse(batch);
  CHECK(view.has_value());
  view->for_each([&](const RecordBatchView::Record& record) {
    const Bytes value = record.value.value_or(Bytes{});
    records[base + record.offset_delta] = {std::string(as_text(record.key.value_or(Bytes{}))),
                                           XXH3_64bits(value.data(), value.size())};
    return true;
  });
}

void NewestByKey::acknowledged(const PartitionKey& key, Offset base, Bytes batch) {
  add(acknowledged_[key], base, batch);
}

std::string NewestByKey::check(const PartitionKey& key, const std::vector<Slice>& batches) {
  Records there;
  for (const Slice& batch : batches) {
    const auto view = RecordBatchView::parse(batch.bytes());
    if (!view || view->crc() != view->computed_crc()) return "a batch does not match its checksum";
    add(there, view->base_offset(), batch.bytes());
  }
  std::map<std::string, Offset> newest;
  for (const auto& [offset, record] : there) newest[record.key] = offset;
  for (const auto& [offset, record] : acknowledged_[key]) {
    const auto found = there.find(offset);
    if (found != there.end() && found->second == record) continue;
    if (found != there.end())
      return fmt::format("{}: something else stands at offset {} than was acknowledged", key.text(),
                         offset.value);
    const auto newer = newest.find(record.key);
    const bool is_deleted = newer == newest.end() && record.key.starts_with(kMortalPrefix);
    if (!is_deleted && (newer == newest.end() || newer->second < offset))
      return fmt::format("{}: the record at offset {} was acknowledged, is the newest of key {}, and is gone",
                         key.text(), offset.value, record.key);
    ++gone_;
  }
  return {};
}

}  // namespace kontiki::sim

#include "model/direct_record.h"

#include "model/batch_format.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki {

DirectRecord::DirectRecord(std::int64_t timestamp_ms, std::span<const RecordHeader> headers,
                           WriteValue write_value)
    : timestamp_ms_(timestamp_ms), write_value_(std::move(write_value)) {
  std::size_t bytes = batch_format::varint_bytes(std::ssize(headers));
  for (const RecordHeader& header : headers) bytes += batch_format::header_bytes(header.name, header.value);
  headers_.resize(bytes);
  std::byte* at = batch_format::put_varint(headers_.data(), std::ssize(headers));
  for (const RecordHeader& header : headers) at = batch_format::put_header(at, header.name, header.value);
  assign(std::nullopt, 0);
}

void DirectRecord::assign(const std::optional<Bytes>& key, std::size_t value_bytes) {
  key_.reset();  // a copy of the whole optional would wait for all earlier writes to memory
  if (key) key_.emplace(key->data(), key->size());
  value_bytes_ = value_bytes;
  written_size_ = batch_format::nullable_bytes(key) +
                  batch_format::varint_bytes(static_cast<std::int64_t>(value_bytes)) + value_bytes +
                  headers_.size();
}

std::byte* DirectRecord::write(std::byte* out) const {
  out = batch_format::put_varint(batch_format::put_nullable(out, key_),
                                 static_cast<std::int64_t>(value_bytes_));
  if (!write_value_({out, value_bytes_})) return nullptr;
  return copy_bytes(headers_, out + value_bytes_);
}

}  // namespace kontiki

#include "model/record_headers.h"

#include "model/batch_format.h"

#include <algorithm>

namespace kontiki {

using batch_format::nullable_bytes;
using batch_format::put_nullable;
using batch_format::put_varint;
using batch_format::varint_bytes;

void for_each_header(const RecordBatchView::Record& record,
                     const std::function<void(const RecordHeader&)>& visit) {
  batch_format::RecordReader in(record.whole);
  in.varint32();  // its length
  RecordBatchView::Record again;
  batch_format::read_record(in, 0, again,
                            [&](std::string_view name, std::optional<Bytes> value) { visit({name, value}); });
}

NewRecord::NewRecord(std::int64_t timestamp_ms, std::optional<Bytes> key, std::optional<Bytes> value) {
  assign(timestamp_ms, key, value);
}

void NewRecord::assign(std::int64_t timestamp_ms, std::optional<Bytes> key, std::optional<Bytes> value) {
  timestamp_ms_ = timestamp_ms;
  headers_.clear();
  header_count_ = 0;
  const std::size_t size = nullable_bytes(key) + nullable_bytes(value);
  key_and_value_.clear();
  key_and_value_.resize_and_overwrite(size, [&](char* text, std::size_t) {
    put_nullable(put_nullable(std::as_writable_bytes(std::span(text, size)).data(), key), value);
    return size;
  });
}

void NewRecord::add(const RecordHeader& header) {
  const std::size_t at = headers_.size();
  headers_.resize(at + batch_format::header_bytes(header.name, header.value));
  batch_format::put_header(&headers_[at], header.name, header.value);
  ++header_count_;
}

std::size_t NewRecord::written_size() const {
  return size() + varint_bytes(header_count_);
}

std::byte* NewRecord::write(std::byte* out) const {
  out = std::copy_n(as_bytes(key_and_value_).data(), key_and_value_.size(), out);
  return std::copy(headers_.begin(), headers_.end(), put_varint(out, header_count_));
}

}  // namespace kontiki

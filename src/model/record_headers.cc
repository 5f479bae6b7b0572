#include "model/record_headers.h"

#include "model/batch_format.h"

#include <algorithm>
#include <iterator>

namespace kontiki {

namespace {

using batch_format::put_varint;
using batch_format::varint_bytes;

std::int64_t length_of(const std::optional<Bytes>& bytes) {
  return bytes ? std::ssize(*bytes) : -1;
}

std::size_t nullable_bytes(const std::optional<Bytes>& bytes) {
  return varint_bytes(length_of(bytes)) + (bytes ? bytes->size() : 0);
}

std::byte* write_nullable(std::byte* out, const std::optional<Bytes>& bytes) {
  out = put_varint(out, length_of(bytes));
  return bytes ? std::copy_n(bytes->data(), bytes->size(), out) : out;
}

}  // namespace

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
    write_nullable(write_nullable(std::as_writable_bytes(std::span(text, size)).data(), key), value);
    return size;
  });
}

void NewRecord::add(const RecordHeader& header) {
  const std::optional name = as_bytes(header.name);
  const std::size_t at = headers_.size();
  headers_.resize(at + nullable_bytes(name) + nullable_bytes(header.value));
  write_nullable(write_nullable(&headers_[at], name), header.value);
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

// The input and the output of the decoding of one record. Both throw a Fault.
#pragma once

#include "schema/common/fault.h"

#include <cmath>

namespace kontiki::schema {

class DataReader {
 public:
  explicit DataReader(std::string_view data) : rest_(data) {}

  std::string_view rest() const { return rest_; }
  std::string_view take(std::uint64_t bytes);
  std::uint64_t varint();
  std::int64_t zigzag();

 private:
  std::string_view rest_;
};

// Some values take no bytes in a record. This bound keeps the work for a small record small.
std::size_t decoded_bytes_max(std::size_t data_bytes);

class JsonOutput {
 public:
  explicit JsonOutput(std::size_t data_bytes) : bytes_(decoded_bytes_max(data_bytes), "bytes of JSON") {}

  void open(char bracket);
  void close(char bracket);
  void key(std::string_view name);
  void literal(std::string_view text);
  void string(std::string_view text);
  void bytes(std::string_view data);  // as base64
  template <class Real>
  void real(Real value) {
    if (std::isfinite(value)) return literal(fmt::to_string(value));
    string(std::isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity");
  }
  // `unscaled` is a big-endian two's complement. Beyond 64 bytes or a scale of 200, it is written as bytes.
  void decimal(std::string_view unscaled, std::int64_t scale);

  std::string take() { return std::move(text_); }

 private:
  Allowance bytes_;
  std::size_t depth_ = 0;
  std::string text_;
};

}  // namespace kontiki::schema

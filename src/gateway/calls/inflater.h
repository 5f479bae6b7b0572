// Inflater: unpacks a gzip or zlib stream piece by piece, so that its reader chooses the memory. Pure; owned by a Body.
#pragma once

#include "base/result.h"

#include <cstddef>
#include <memory>
#include <string>

struct z_stream_s;

namespace kontiki::gateway {

class Inflater {
 public:
  static constexpr std::size_t kStateBytes = 48u << 10;  // zlib's window and tables

  Inflater();
  ~Inflater();
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  bool needs_input() const { return needs_input_; }
  void feed(std::string bytes);  // Requires: needs_input().
  // Up to `bytes_max` bytes, perhaps none. The error is zlib's reason.
  Result<std::string, std::string> take(std::size_t bytes_max);
  bool is_at_end() const { return is_at_end_; }  // of a stream, with its checksum; another may follow

 private:
  const std::unique_ptr<z_stream_s> stream_;
  std::string input_;
  bool needs_input_ = true;
  bool is_at_end_ = false;
};

}  // namespace kontiki::gateway

// LineReader: lines of a file descriptor, one by one, without copying what is already in memory. Owns its
// buffer, not the descriptor. When interrupted() says so it ends with the whole lines that it has.
//
// A line is its text, whatever the system on which it was saved: without the carriage return of Windows before the '\n', and
// without the byte-order mark before the first. LineReader::Bytes::kAll keeps them. UTF-16 text is an error.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::toolkit {

class LineReader {
 public:
  static constexpr std::size_t kLineBytesMax = 100u << 20;  // no broker takes a larger message

  enum class Bytes : std::uint8_t { kText, kAll };

  explicit LineReader(int fd, Bytes bytes = Bytes::kText, std::size_t line_bytes_max = kLineBytesMax)
      : fd_(fd), bytes_(bytes), line_bytes_max_(line_bytes_max) {}
  // The next line without its '\n', valid until the next call; none at the end, or after an error. The last
  // line needs no '\n'.
  std::optional<std::string_view> next();
  // Whether the input has no whole line, and stays silent for so long.
  bool pauses_for(std::chrono::milliseconds time) const;
  // Why there is no further line, if it is not simply the end.
  const std::optional<std::string>& error() const { return error_; }

 private:
  bool fill();  // reads more; false at the end and after an error
  void cut();
  void skip_mark();

  int fd_;
  Bytes bytes_;
  std::size_t line_bytes_max_;
  bool is_begun_ = false;
  std::string buffer_;
  std::size_t begin_ = 0;     // of what has not been handed out
  std::size_t searched_ = 0;  // no '\n' in [begin_, searched_)
  bool at_end_ = false;
  bool is_cut_ = false;  // ended by a signal: what is left of the buffer is no line
  std::optional<std::string> error_;
};

// JSON needs up to six bytes for one byte of a message.
inline constexpr std::size_t kJsonLineBytesMax = 6 * LineReader::kLineBytesMax;

}  // namespace kontiki::toolkit

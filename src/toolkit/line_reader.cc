#include "toolkit/line_reader.h"

#include "toolkit/shared.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <sys/poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace kontiki::toolkit {

std::optional<std::string_view> LineReader::next() {
  while (true) {
    const std::size_t end = buffer_.find('\n', searched_);
    if (end != std::string::npos) {
      if (!is_begun_) skip_mark();
      if (error_) return std::nullopt;
      std::string_view line(buffer_.data() + begin_, end - begin_);
      begin_ = searched_ = end + 1;
      if (bytes_ == Bytes::kText && line.ends_with('\r')) line.remove_suffix(1);
      return line;
    }
    searched_ = buffer_.size();
    if (fill()) continue;
    if (!is_begun_) skip_mark();
    if (error_ || is_cut_ || begin_ == buffer_.size()) return std::nullopt;
    const std::string_view rest(buffer_.data() + begin_, buffer_.size() - begin_);
    begin_ = buffer_.size();
    return rest;
  }
}

bool LineReader::pauses_for(std::chrono::milliseconds time) const {
  if (at_end_ || buffer_.find('\n', searched_) != std::string::npos) return false;
  pollfd input{.fd = fd_, .events = POLLIN, .revents = 0};
  return ::poll(&input, 1, static_cast<int>(time.count())) == 0;
}

void LineReader::skip_mark() {
  is_begun_ = true;
  const std::string_view start = std::string_view(buffer_).substr(begin_);
  if (bytes_ == Bytes::kText && start.starts_with("\xef\xbb\xbf")) begin_ += 3;
  const bool has_utf16_mark = start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff");
  if (bytes_ == Bytes::kText && has_utf16_mark && start.contains('\0'))
    error_ = "the input is UTF-16; convert it with `iconv -f UTF-16 -t UTF-8`";
}

bool LineReader::fill() {
  constexpr std::size_t kChunkBytes = 256u << 10;
  if (at_end_) return false;
  buffer_.erase(0, begin_);
  searched_ -= begin_;
  begin_ = 0;
  if (buffer_.size() > line_bytes_max_) {
    error_ = fmt::format("a line is longer than {} MiB, which no broker takes", line_bytes_max_ >> 20);
    at_end_ = true;
    return false;
  }
  const std::size_t kept = buffer_.size();
  buffer_.resize(kept + kChunkBytes);
  ssize_t got = -1;
  while (got < 0 && !interrupted()) {
    got = ::read(fd_, buffer_.data() + kept, kChunkBytes);
    if (got < 0 && errno != EINTR) break;
  }
  if (got < 0 && interrupted())
    cut();
  else if (got < 0)
    error_ = fmt::format("cannot read the input: {}", std::strerror(errno));
  buffer_.resize(kept + static_cast<std::size_t>(got > 0 ? got : 0));
  at_end_ = got <= 0;
  return got > 0;
}

// Who types, or follows a log, ends the input like this. But where there was more, it is missing.
void LineReader::cut() {
  is_cut_ = true;
  struct stat info{};
  const bool is_file = ::fstat(fd_, &info) == 0 && S_ISREG(info.st_mode);
  if (is_file || begin_ != searched_) error_ = "interrupted before the end of the input";
}

}  // namespace kontiki::toolkit

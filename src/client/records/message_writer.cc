#include "client/records/message_writer.h"

#include <cerrno>
#include <cstdio>
#include <stdio_ext.h>
#include <string_view>

namespace kontiki::client {
namespace {

// `kontiki consume TOPIC | head` has what it wants when nobody reads on.
Failure output_failure() {
  return {ExitCode::kInputOutput, errno == EPIPE ? "" : "cannot write the messages to standard output"};
}

}  // namespace

std::string_view MessageWriter::formatted(const RecordView& record) {
  line_.clear();
  if (json_) {
    line_ = to_json_line(record);
  } else {
    append_formatted(line_, format_, record);
  }
  return line_;
}

Outcome<void> MessageWriter::write(const RecordView& record) {
  ++messages_;
  written_any_ = true;
  const std::string_view line = formatted(record);
  if (std::fwrite(line.data(), 1, line.size(), io_.out) != line.size()) return unexpected(output_failure());
  return {};
}

Outcome<void> MessageWriter::flush() {
  written_any_ = false;
  if (std::fflush(io_.out) != 0) return unexpected(output_failure());
  return {};
}

void MessageWriter::drop() {
  ::__fpurge(io_.out);
  std::clearerr(io_.out);
}

}  // namespace kontiki::client

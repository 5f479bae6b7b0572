#include "commands/records/message_writer.h"

#include "toolkit/terminal_json.h"

#include <boost/json/serialize.hpp>

#include <cerrno>
#include <cstdio>
#include <stdio_ext.h>
#include <string_view>
#include <unistd.h>
#include <utility>

namespace kontiki::commands {
namespace {

// `kontiki consume TOPIC | head` has what it wants when nobody reads on.
Failure output_failure() {
  return {ExitCode::kInputOutput, errno == EPIPE ? "" : "cannot write the messages to standard output"};
}

}  // namespace

MessageWriter::MessageWriter(Io& io, std::string format, bool json)
    : io_(io), format_(std::move(format)), json_(json), is_terminal_(::isatty(fileno(io.out)) == 1) {}

std::string_view MessageWriter::formatted(const RecordView& record, const records::Decoded& decoded,
                                          bool is_for_terminal) {
  line_.clear();
  if (json_) {
    records::json::object message = records::to_json(record);
    decoded.add_to(message);
    line_ = records::json::serialize(message) + '\n';
    if (is_for_terminal) line_ = toolkit::json_for_terminal(line_);
  } else if (!decoded.key.text.empty() || !decoded.value.text.empty()) {
    append_formatted(line_, format_, decoded.over(record), is_for_terminal);
  } else {
    append_formatted(line_, format_, record, is_for_terminal);
  }
  return line_;
}

Outcome<void> MessageWriter::write(const RecordView& record, const records::Decoded& decoded) {
  ++messages_;
  written_any_ = true;
  const std::string_view line = formatted(record, decoded, is_terminal_);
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

}  // namespace kontiki::commands

// MessageWriter: writes consumed messages to standard output as the user wants them. Owned by one command.
#pragma once

#include "commands/terminal/shared.h"
#include "records/decoded.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::commands {

class MessageWriter {
 public:
  // `format` has been checked.
  MessageWriter(Io& io, std::string format, bool json);

  // The text that write() would write to a pipe, or to a terminal; valid until the next call.
  std::string_view formatted(const RecordView& record, const records::Decoded& decoded = {},
                             bool is_for_terminal = false);
  Outcome<void> write(const RecordView& record, const records::Decoded& decoded = {});
  // What was written is seen from here on.
  Outcome<void> flush();
  // Forgets what is not seen yet: nobody waits for whoever reads it any more.
  void drop();
  std::uint64_t messages() const { return messages_; }
  bool is_flushed() const { return !written_any_; }

 private:
  Io& io_;
  const std::string format_;
  const bool json_;
  const bool is_terminal_;
  std::uint64_t messages_ = 0;
  bool written_any_ = false;  // since the last flush
  std::string line_;
};

}  // namespace kontiki::commands

// IdleInputs: refuses a header that gives the broker an order which the topic would not obey. It only warns of such a header in
// a copied record, of one that looks misspelled, and of blank lines that become jobs. Each warning comes once, before the record
// is sent. Owned by `kontiki produce`.
#pragma once

#include "commands/messages/produce_features.h"
#include "commands/messages/produce_options.h"
#include "commands/sending/sender.h"
#include "commands/terminal/shared.h"
#include "metadata/settings/topic_configs.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace kontiki::commands {

// Names each setting of the client file for which a flag, or its default, has another value.
void warn_of_overruled_settings(Io& io, const SendOptions& options);

class IdleInputs {
 public:
  IdleInputs(Io& io, const ProduceOptions& options) : io_(io), options_(options) {}

  // Checks the headers that the flags give to each record.
  Outcome<void> check_flags();
  // Returns why the record must not be sent, or nothing. The record may get a token, which is valid until the next call.
  // `is_copy`: it is a line of `consume --json`.
  std::optional<std::string> check_headers(RecordView& record, bool is_copy);
  void rewind();            // no record was sent
  FirstUses* first_uses();  // null unless the topic is known to be a queue
  void note_blank_line(std::uint64_t line);

 private:
  struct Topic {
    metadata::QueueSettings settings = {};
    bool is_known = true;  // false: the settings could not be read
    std::optional<FirstUses> first_uses = {};
  };
  Topic& topic();  // asks the cluster once
  std::optional<std::string> objection_to(std::string_view name, std::string_view value, bool is_copy);
  void check_header(std::string_view name);

  Io& io_;
  const ProduceOptions& options_;
  std::optional<Topic> topic_;
  std::set<std::string, std::less<>> checked_;  // names of headers; at most kCheckedHeadersMax
  bool has_blank_line_ = false;
};

}  // namespace kontiki::commands

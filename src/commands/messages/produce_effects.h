// IdleInputs: warns of the parts of a record that look like an order to the broker and that the topic will not obey, and of
// blank lines that become jobs. Each warning comes once, before the record is sent. Owned by `kontiki produce`.
#pragma once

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

  void check_headers(const RecordView& record);
  void note_blank_line(std::uint64_t line);

 private:
  struct Topic {
    metadata::QueueSettings settings = {};
    bool is_known = true;  // false: the settings could not be read
  };
  const Topic& topic();  // asks the cluster once
  void check_header(std::string_view name);

  Io& io_;
  const ProduceOptions& options_;
  std::optional<Topic> topic_;
  std::set<std::string, std::less<>> checked_;  // names of headers; at most kCheckedHeadersMax
  bool has_blank_line_ = false;
};

}  // namespace kontiki::commands

// The Sender on librdkafka, for a client file with a setting that our own client does not have.
#pragma once

#include "commands/sending/sender.h"

#include <memory>
#include <string>

namespace kontiki::commands {

// `key` names that setting.
Outcome<std::unique_ptr<Sender>> connect_library_sender(const SendOptions& options, const std::string& key,
                                                        std::FILE* err);

}  // namespace kontiki::commands

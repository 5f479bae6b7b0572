// Chooses the Sender that obeys the client file: our own client, or librdkafka for a setting that only librdkafka has.
#pragma once

#include "commands/sending/sender.h"
#include "commands/terminal/shared.h"
#include "kafka/partitioner.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::commands {

// Waits until the topic is known. That creates the topic if the cluster does so on first use. `err` shows the progress.
Outcome<std::unique_ptr<Sender>> connect_sender(const SendOptions& options, std::FILE* err);

// The first key that changes librdkafka's producer, and that our own client does not obey.
std::optional<std::string> key_for_librdkafka(const LibrarySettings& settings);
// By the value of librdkafka's setting `partitioner`. None: only librdkafka has that rule.
std::optional<kafka::Partitioner> partitioner_of_file(std::string_view value);

}  // namespace kontiki::commands

#include "commands/sending/sender_choice.h"

#include "commands/sending/library_sender.h"
#include "commands/sending/own_sender.h"

#include <algorithm>

namespace kontiki::commands {
namespace {

// In these lists, a name that ends with a dot stands for all keys that begin with it.
constexpr std::string_view kKeysOfSession[] = {"client.id",
                                               "security.protocol",
                                               "sasl.mechanism",
                                               "sasl.mechanisms",
                                               "sasl.username",
                                               "sasl.password",
                                               "ssl.ca.location",
                                               "ssl.crl.location",
                                               "ssl.cipher.suites",
                                               "ssl.curves.list",
                                               "ssl.sigalgs.list",
                                               "ssl.certificate.location",
                                               "ssl.key.location",
                                               "ssl.key.password",
                                               "enable.ssl.certificate.verification",
                                               "ssl.endpoint.identification.algorithm"};
// The command sets these itself, with either client.
constexpr std::string_view kKeysOfCommand[] = {"acks",
                                               "request.required.acks",
                                               "enable.idempotence",
                                               "compression.type",
                                               "compression.codec",
                                               "message.timeout.ms",
                                               "delivery.timeout.ms",
                                               "message.max.bytes",
                                               "linger.ms",
                                               "queue.buffering.max.ms",
                                               "retry.backoff.ms"};
constexpr std::string_view kKeysOfConsumers[] = {"group.",
                                                 "fetch.",
                                                 "queued.",
                                                 "enable.auto.",
                                                 "auto.commit.",
                                                 "auto.offset.reset",
                                                 "session.timeout.ms",
                                                 "heartbeat.interval.ms",
                                                 "max.poll.interval.ms",
                                                 "max.partition.fetch.bytes",
                                                 "partition.assignment.strategy",
                                                 "isolation.level",
                                                 "enable.partition.eof",
                                                 "check.crcs",
                                                 "client.rack"};

bool suits_own_client(std::string_view key, std::string_view value) {
  if (key == "partitioner" || key == "topic.partitioner") return partitioner_of_file(value).has_value();
  const auto names_key = [key](std::string_view name) {
    return name.ends_with('.') ? key.starts_with(name) : key == name;
  };
  return std::ranges::any_of(kKeysOfSession, names_key) || std::ranges::any_of(kKeysOfCommand, names_key) ||
         std::ranges::any_of(kKeysOfConsumers, names_key);
}

}  // namespace

std::optional<kafka::Partitioner> partitioner_of_file(std::string_view value) {
  if (value == "murmur2_random") return kafka::Partitioner::kMurmur2;
  if (value == "consistent_random") return kafka::Partitioner::kCrc32;
  if (value == "fnv1a_random") return kafka::Partitioner::kFnv1a;
  return std::nullopt;
}

std::optional<std::string> key_for_librdkafka(const LibrarySettings& settings) {
  for (const auto& [key, value] : settings)
    if (!suits_own_client(key, value)) return key;
  return std::nullopt;
}

Outcome<std::unique_ptr<Sender>> connect_sender(const SendOptions& options, std::FILE* err) {
  const auto settings = library_settings(client_config());
  if (!settings) return failed(ExitCode::kUsage, settings.error());
  for (const auto& [key, value] : *settings)
    if (key == "transactional.id" && !value.empty())
      return failed(ExitCode::kUsage,
                    "this command sends no transactions; remove transactional.id from the client file");
  if (const auto key = key_for_librdkafka(*settings)) return connect_library_sender(options, *key, err);
  return connect_own_sender(options, err);
}

}  // namespace kontiki::commands

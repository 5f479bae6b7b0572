#include "commands/messages/produce_effects.h"

#include "cli/notice.h"
#include "cli/text_file.h"
#include "cli/times.h"
#include "kafka/job_headers.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/settings.h"
#include "model/job_batch_headers.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::commands {
namespace {

using metadata::QueueSettings;

constexpr std::size_t kCheckedHeadersMax = 100;

// A topic with a delivery.topic passes the headers on to a topic that may obey them.
bool passes_on(const QueueSettings& topic) {
  return !topic.delivery_topic.empty();
}
bool obeys_delays(const QueueSettings& topic) {
  return topic.rules || passes_on(topic);
}

bool obeys_batches(const QueueSettings& topic) {
  return topic.rules && topic.rules->has_batches;
}

struct OwnHeader {
  std::string_view name;
  bool (*is_obeyed)(const QueueSettings&);
  std::string_view needs;
};
constexpr std::string_view kDelaysNeed = "a queue, or a topic with delivery.topic";
constexpr std::string_view kBatchesNeed = "a queue with --batches";
constexpr OwnHeader kOwnHeaders[] = {
    {kDeliveryDelayHeader, obeys_delays, kDelaysNeed},
    {kDeliveryTimeHeader, obeys_delays, kDelaysNeed},
    {kDeliveryIdHeader, obeys_delays, kDelaysNeed},
    {kTtlHeader, [](const QueueSettings& topic) { return topic.obeys_ttl() || passes_on(topic); },
     "a queue, or a topic with record.ttl.enable=true"},
    {kafka::kUniqueIdHeader,
     [](const QueueSettings& topic) {
       return (topic.rules && topic.rules->drops_repeats()) || passes_on(topic);
     },
     "a queue with --unique-for or --unique-until"},
    {kPriorityHeader,
     [](const QueueSettings& topic) {
       return (topic.rules && topic.rules->has_priorities) || passes_on(topic);
     },
     "a queue with --priorities"},
    {kBatchHeader, obeys_batches, kBatchesNeed},
    {kAfterHeader, obeys_batches, kBatchesNeed},
    {kWhenHeader, obeys_batches, kBatchesNeed},
    {kafka::kRedriveGroupHeader, [](const QueueSettings&) { return false; },
     "`kontiki dlq redrive` as its writer"}};

// Other programs have headers that begin with x-opt-, too. x-delay is RabbitMQ's.
bool resembles_own_header(std::string_view name) {
  if (!name.starts_with('x') && !name.starts_with('X') && name.size() != kTtlHeader.size()) return false;
  std::string plain = cli::lower_case(std::string(name));
  std::ranges::replace(plain, '_', '-');
  return plain == kTtlHeader || plain == "x-delay" || plain.starts_with("x-opt-del") ||
         plain.starts_with("x-opt-uniq") || plain.starts_with("x-opt-prio") || is_batch_header(plain);
}

}  // namespace

void warn_of_overruled_settings(Io& io, const SendOptions& options) {
  struct Flag {
    std::string_view key;
    std::string_view other_key;
    std::string_view name;
    std::string value;
  };
  const Flag flags[] = {
      {"acks", "request.required.acks", "--acks", std::to_string(options.acks)},
      {"compression.type", "compression.codec", "--compression", options.compression},
      {"message.timeout.ms", "delivery.timeout.ms", "--timeout-ms", std::to_string(options.timeout_ms)},
      {"enable.idempotence", "", "--idempotent or --no-idempotent",
       options.is_idempotent ? "true" : "false"}};
  for (const auto& [key, value] : client_config().settings)
    for (const Flag& flag : flags)
      if ((key == flag.key || key == flag.other_key) && (value == "all" ? "-1" : value) != flag.value)
        cli::print_notice(io.err,
                          "kontiki: warning: {} in the client file has no effect on this command; use {}\n",
                          key, flag.name);
}

const IdleInputs::Topic& IdleInputs::topic() {
  if (topic_) return *topic_;
  Topic& found = topic_.emplace(Topic{.is_known = false});
  const auto connected = Session::connect(options_.brokers, io_.err);
  if (!connected) return found;
  Session& session = **connected;
  kafka_client::Client& client = session.client();
  // The rules of a queue take fewer rights than the other settings.
  if (const auto queue = session.wait(kafka_client::find_queue(client, options_.topic)))
    return found = {.settings = {.rules = queue->rules}};
  const auto settings = session.wait(
      kafka_client::read_settings(client, client.home(), kafka_client::SettingsOf::kTopic, options_.topic));
  if (!settings) return found;
  metadata::Configs configs;
  for (const kafka_client::Setting& setting : *settings)
    if (setting.value) configs[setting.name] = *setting.value;
  return found = {.settings = metadata::topic_settings(configs).queue};
}

void IdleInputs::check_header(std::string_view name) {
  if (checked_.size() >= kCheckedHeadersMax || checked_.contains(name)) return;
  checked_.emplace(name);
  const auto* own = std::ranges::find(kOwnHeaders, name, &OwnHeader::name);
  if (own == std::end(kOwnHeaders)) {
    cli::print_notice(
        io_.err,
        "kontiki: warning: the header {} has no effect; brokers obey {}, {}, {}, {}, {}, {}, {}, {} and {}\n",
        printable(std::string(name)), kDeliveryDelayHeader, kDeliveryTimeHeader, kDeliveryIdHeader,
        kafka::kUniqueIdHeader, kPriorityHeader, kBatchHeader, kAfterHeader, kWhenHeader, kTtlHeader);
  } else if (!topic().is_known) {
    cli::print_notice(io_.err,
                      "kontiki: warning: the header {} needs {}, and the settings of '{}' cannot be read\n",
                      name, own->needs, options_.topic);
  } else if (!own->is_obeyed(topic().settings)) {
    cli::print_notice(io_.err, "kontiki: warning: the header {} has no effect in '{}': it needs {}\n", name,
                      options_.topic, own->needs);
  }
}

void IdleInputs::check_headers(const RecordView& record) {
  for (const auto& [name, value] : record.headers) {
    // --delay, --priority and --id have their own checks.
    if ((name == kDeliveryDelayHeader && options_.has_delay) ||
        (name == kPriorityHeader && options_.has_priority) ||
        (name == kafka::kUniqueIdHeader && options_.has_id))
      continue;
    // A copy of a delivered message has a time that has passed, which asks for nothing.
    if (name == kDeliveryTimeHeader && value &&
        read_milliseconds(as_bytes(*value)).value_or(kTooLargeMs) <= cli::wall_clock_ms())
      continue;
    if (resembles_own_header(name) || name == kafka::kRedriveGroupHeader) check_header(name);
  }
}

void IdleInputs::note_blank_line(std::uint64_t line) {
  if (std::exchange(has_blank_line_, true) || !obeys_delays(topic().settings)) return;
  cli::print_notice(io_.err,
                    "kontiki: warning: line {} is blank, and each blank line becomes an empty job; "
                    "`grep '[^[:space:]]'` leaves such lines out\n",
                    line);
}

}  // namespace kontiki::commands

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

bool is_of_queue(const QueueSettings& topic) {
  return topic.rules.has_value();
}

struct OwnHeader {
  std::string_view name;
  bool (*is_obeyed)(const QueueSettings&);
  std::string_view needs;
};
constexpr std::string_view kDelaysNeed = "a queue, or a topic with delivery.topic";
constexpr OwnHeader kOwnHeaders[] = {
    {kDeliveryDelayHeader, obeys_delays, kDelaysNeed},
    {kDeliveryTimeHeader, obeys_delays, kDelaysNeed},
    {kDeliveryIdHeader, obeys_delays, kDelaysNeed},
    {kTtlHeader, [](const QueueSettings& topic) { return topic.obeys_ttl() || passes_on(topic); },
     "a queue, or a topic with record.ttl.enable=true"},
    {kafka::kUniqueIdHeader, obeys_delays, "a queue"},
    {kPriorityHeader, obeys_delays, "a queue"},
    {kBatchHeader, is_of_queue, "a queue"},
    {kAfterHeader, is_of_queue, "a queue"},
    {kWhenHeader, is_of_queue, "a queue"},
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

IdleInputs::Topic& IdleInputs::topic() {
  if (topic_) return *topic_;
  Topic& found = topic_.emplace(Topic{.is_known = false});
  const auto connected = Session::connect(options_.brokers, io_.err);
  if (!connected) return found;
  Session& session = **connected;
  kafka_client::Client& client = session.client();
  // The rules of a queue take fewer rights than the other settings.
  const auto queue = session.wait(kafka_client::find_queue(client, options_.topic));
  if (queue) {
    // Without an answer, only the features that the queue has already are safe.
    const std::uint32_t level = session.wait(client.feature_level()).value_or(0);
    return found = {
               .settings = {.rules = queue->rules},
               .first_uses = FirstUses(queue->rules, static_cast<std::size_t>(queue->partitions), level)};
  }
  const auto settings = session.wait(
      kafka_client::read_settings(client, client.home(), kafka_client::SettingsOf::kTopic, options_.topic));
  // The sender creates a missing topic, as a plain one.
  if (!settings) return found = {.is_known = settings.error().code == coro::Code::kNoTopic};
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

FirstUses* IdleInputs::first_uses() {
  std::optional<FirstUses>& uses = topic().first_uses;
  return uses ? &*uses : nullptr;
}

std::optional<std::string> IdleInputs::objection_to(std::string_view name, std::string_view value,
                                                    bool is_copy) {
  // A copy of a delivered message has a time that has passed, which asks for nothing.
  if (name == kDeliveryTimeHeader &&
      read_milliseconds(as_bytes(value)).value_or(kTooLargeMs) <= cli::wall_clock_ms())
    return std::nullopt;
  if (!resembles_own_header(name) && name != kafka::kRedriveGroupHeader && name != kTriesHeader)
    return std::nullopt;
  if (const FirstUses* uses = first_uses())
    if (auto objection = uses->objection_to(name, value)) return objection;
  if (name == kTriesHeader || (name == kDeliveryDelayHeader && options_.has_delay)) return std::nullopt;
  // An id and the mark of a redrive ask for nothing.
  const auto* own = std::ranges::find(kOwnHeaders, name, &OwnHeader::name);
  if (!is_copy && own != std::end(kOwnHeaders) && name != kDeliveryIdHeader &&
      name != kafka::kRedriveGroupHeader && topic().is_known && !own->is_obeyed(topic().settings))
    return fmt::format("the header {} would have no effect in '{}': it needs {}", name, options_.topic,
                       own->needs);
  check_header(name);
  return std::nullopt;
}

Outcome<void> IdleInputs::check_flags() {
  for (const auto& [name, value] : options_.headers)
    if (auto objection = objection_to(name, value, false))
      return failed(ExitCode::kUsage, std::move(*objection));
  return {};
}

std::optional<std::string> IdleInputs::check_headers(RecordView& record, bool is_copy) {
  for (const auto& [name, value] : record.headers)
    if (auto objection = objection_to(name, value.value_or(""), is_copy)) return objection;
  // The topic is read only for a header that needs it.
  if (topic_ && topic_->first_uses) topic_->first_uses->ask(record);
  return std::nullopt;
}

void IdleInputs::rewind() {
  if (topic_ && topic_->first_uses) topic_->first_uses->rewind();
}

void IdleInputs::note_blank_line(std::uint64_t line) {
  if (std::exchange(has_blank_line_, true) || !obeys_delays(topic().settings)) return;
  cli::print_notice(io_.err,
                    "kontiki: warning: line {} is blank, and each blank line becomes an empty job; "
                    "`grep '[^[:space:]]'` leaves such lines out\n",
                    line);
}

}  // namespace kontiki::commands

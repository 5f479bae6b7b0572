#include "commands/sending/key_router.h"

#include "commands/sending/sender_choice.h"
#include "metadata/settings/key_partitioner.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::chrono::seconds kKeyRuleLifetime{30};

}  // namespace

KeyRouter::KeyRouter(Session& session, TopicInfo topic) : session_(session), topic_(std::move(topic)) {
  for (const auto& [key, value] : client_config().settings) {
    if (key != "partitioner" && key != "topic.partitioner") continue;
    is_overruled_ = true;
    of_client_ = partitioner_of_file(value);
  }
}

coro::Task<> KeyRouter::read_rule() {
  if (is_overruled_) co_return;
  const auto reading = session_.client().key_rule_of(topic_.name);
  auto rule = co_await attempt(reading);
  // Only Kafka refuses a writer, and it lacks the setting.
  const kafka::ErrorCode error = rule ? kafka::ErrorCode::kNone : rule.error().error;
  if (error == kafka::ErrorCode::kTopicAuthorizationFailed || error == kafka::ErrorCode::kUnsupportedVersion)
    co_return;
  of_topic_ = co_await std::move(rule);
}

coro::Task<> KeyRouter::refresh() {
  const kafka_client::TopicRef topic = co_await session_.client().current_topic(topic_.name);
  topic_ = info_of(*topic);
  co_await read_rule();
}

Outcome<std::int32_t> KeyRouter::partition_of(std::string_view key) {
  if (!of_client_) return -1;
  if (!asked_at_) {
    auto step = [this] { return read_rule(); };
    const auto read =
        session_.run(session_.client().insist(step),
                     fmt::format("read {} of topic '{}'", metadata::kKeyPartitioner, topic_.name));
    if (!read) return unexpected(read.error());
    asked_at_ = SteadyClock::now();
  } else if (SteadyClock::now() - *asked_at_ > kKeyRuleLifetime) {
    // The known rule stays while the cluster does not answer, so that an outage ends no producer.
    static_cast<void>(session_.wait(refresh()));
    asked_at_ = SteadyClock::now();
  }
  // librdkafka's consistent_random takes an empty key for no key.
  if (!of_topic_ && of_client_ == kafka::Partitioner::kCrc32 && key.empty()) return -1;
  return kafka::partition_of_key(of_topic_.value_or(*of_client_), as_bytes(key), topic_.partitions.size());
}

}  // namespace kontiki::commands

// The REST Proxy's v2 requests under /consumers.
#include "base/log.h"
#include "base/printable.h"
#include "cli/times.h"
#include "gateway/messages/consumer_settings.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/proxy_routes.h"
#include "kafka_client/taking/jobs.h"

#include <fmt/format.h>

#include <memory>
#include <tuple>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kConsumersMax = 1000;
constexpr std::int64_t kPollMsMax = 30'000;
constexpr std::size_t kPollBytes = 1u << 20;

TopicPartition partition_from(const JsonFields& fields) {
  return {std::string(fields.text("topic")),
          static_cast<std::int32_t>(fields.number("partition", 0, INT32_MAX))};
}

Task<std::vector<TopicPartition>> partitions_in_body(Call& call, const Names& of_each) {
  const json::value body = co_await call.json_body(kAnyNames);
  std::string error;
  std::vector<TopicPartition> partitions;
  for (const json::value& one : fields_named(call, body, kPartitionsNames, error).array("partitions"))
    partitions.push_back(partition_from(fields_named(call, one, of_each, error)));
  co_await check_body(error, Code::kBadRecords);
  co_return partitions;
}

Task<Answer> subscribe(Call& call, Consumer& consumer) {
  const json::value body = co_await call.json_body(kAnyNames);
  std::string error;
  const JsonFields fields = fields_named(call, body, kSubscriptionNames, error);
  Consumer::Subscription subscription;
  if (fields.has("topic_pattern")) subscription.pattern = fields.text("topic_pattern");
  if (fields.has("topics") || subscription.pattern.empty())
    for (const json::value& topic : fields.array("topics")) {
      if (!topic.is_string()) fields.reject("topics", "a list of names");
      if (topic.is_string()) subscription.topics.emplace_back(topic.get_string());
    }
  co_await check_body(error, Code::kBadRecords);
  if (subscription.topics.empty() == subscription.pattern.empty())
    co_await refuse(Code::kConflict, "A subscription has either \"topics\" or \"topic_pattern\".");
  co_await consumer.subscribe(subscription);
  co_return Answer::no_content();
}

Task<Answer> show_subscription(Call&, Consumer& consumer) {
  std::set<std::string> topics(consumer.subscription().topics.begin(), consumer.subscription().topics.end());
  if (!consumer.subscription().pattern.empty())
    for (const TopicPartition& one : consumer.assigned()) topics.insert(one.topic);
  co_return v2_answer(json::object{{"topics", json::array(topics.begin(), topics.end())}});
}

Task<Answer> unsubscribe(Call&, Consumer& consumer) {
  co_await consumer.unsubscribe();
  co_return Answer::no_content();
}

Task<Answer> assign(Call& call, Consumer& consumer) {
  const auto partitions = co_await partitions_in_body(call, kPartitionNames);
  co_await consumer.assign(partitions);
  co_return Answer::no_content();
}

Task<Answer> show_assignment(Call&, Consumer& consumer) {
  json::array partitions;
  for (const TopicPartition& one : consumer.assigned())
    partitions.push_back(json::object{{"topic", one.topic}, {"partition", one.partition}});
  co_return v2_answer(json::object{{"partitions", partitions}});
}

// As in the REST Proxy, a given offset is that of the last record that is done.
Task<Answer> commit_given(Call& call, Consumer& consumer) {
  const json::value body = co_await call.json_body(kAnyNames);
  std::string error;
  const JsonFields fields = fields_named(call, body, kCommitNames, error);
  co_await check_body(error, Code::kBadRecords);
  if (!fields.has("offsets")) {
    co_await consumer.commit_positions();
    co_return v2_answer(json::array());
  }
  GroupOffsets offsets;
  for (const json::value& one : fields.array("offsets")) {
    const JsonFields given = fields_named(call, one, kOffsetNames, error);
    offsets[partition_from(given)] = {given.number("offset", -1, INT64_MAX - 1) + 1,
                                      std::string(given.has("metadata") ? given.text("metadata") : "")};
  }
  co_await check_body(error, Code::kBadRecords);
  co_await consumer.commit_offsets(offsets);
  co_return v2_answer(json::array());
}

Task<Answer> show_committed(Call& call, Consumer& consumer) {
  const auto partitions = co_await partitions_in_body(call, kAnyOffsetPartitionNames);
  const GroupOffsets committed = co_await offsets_of_group(*call.client, consumer.settings().group, false);
  json::array offsets;
  for (const TopicPartition& one : partitions)
    if (const auto found = committed.find(one); found != committed.end())
      offsets.push_back(json::object{{"topic", one.topic},
                                     {"partition", one.partition},
                                     {"offset", found->second.offset},
                                     {"metadata", found->second.metadata}});
  co_return v2_answer(json::object{{"offsets", offsets}});
}

Task<Answer> seek(Call& call, Consumer& consumer) {
  const json::value body = co_await call.json_body(kAnyNames);
  std::string error;
  const JsonFields fields = fields_named(call, body, kSeekNames, error);
  Offsets offsets;
  Offsets times;
  if (fields.has("offsets") || !fields.has("timestamps"))
    for (const json::value& one : fields.array("offsets")) {
      const JsonFields given = fields_named(call, one, kOffsetNames, error);
      offsets[partition_from(given)] = given.number("offset", 0, INT64_MAX);
    }
  if (fields.has("timestamps"))
    for (const json::value& one : fields.array("timestamps")) {
      const JsonFields given = fields_named(call, one, kTimeNames, error);
      const auto time_ms = cli::parse_time(given.text("timestamp"), call.services.loop.clock.wall_ms());
      if (!time_ms) fields.reject("timestamp", "a time such as 2026-11-22T18:30:00Z");
      if (offsets.contains(partition_from(given)))
        fields.reject("timestamps", "of partitions that have no offset");
      times[partition_from(given)] = time_ms.value_or(0);
    }
  co_await check_body(error, Code::kBadRecords);
  for (const auto& time : times) {
    const std::vector<TopicPartition> partitions{time.first};
    auto found = co_await offsets_at(*call.client, partitions, time.second);
    offsets.merge(found);
  }
  co_await consumer.seek(offsets);
  co_return Answer::no_content();
}

template <std::int64_t kWhere>
Task<Answer> seek_to(Call& call, Consumer& consumer) {
  auto partitions = co_await partitions_in_body(call, kAnyOffsetPartitionNames);
  if (partitions.empty()) partitions.assign(consumer.assigned().begin(), consumer.assigned().end());
  const Offsets offsets = co_await offsets_at(*call.client, partitions, kWhere);
  co_await consumer.seek(offsets);
  co_return Answer::no_content();
}

Task<Answer> poll(Call& call, Consumer& consumer) {
  const std::string type = v2_type(consumer.settings().format);
  if (call.accepts("application/vnd.kafka.") && !call.accepts(type) && !call.accepts(kV2Type))
    co_await refuse(Code::kWrongFormat,
                    fmt::format("The consumer was made with another format. Send Accept: {}", type));
  std::int64_t wait_ms = co_await call.number("timeout", -1, -1, INT64_MAX);
  const std::int64_t bytes_max = co_await call.number("max_bytes", -1, -1, INT64_MAX);
  if (wait_ms <= 0) wait_ms = consumer.settings().wait_ms;
  co_await call.hold_for_answer(kPollBytes);
  call.count_answer(0);  // most of a poll is waiting
  const bool is_cut_short = call.cuts_wait(wait_ms);
  std::string text = co_await consumer.poll(std::min(wait_ms, kPollMsMax) * kMillisecondUs,
                                            static_cast<std::size_t>(bytes_max), call.exchange);
  if (is_cut_short && text == "[]") co_await unexpected(call.too_many_waits());
  Answer answer = Answer::of_text(std::move(text));
  answer.response.content_type = type;
  co_return answer;
}

// The consumers of this broker. A user sees only its own.
class Consumers {
 public:
  using Handler = Task<Answer> (*)(Call&, Consumer&);

  explicit Consumers(Services& services) : services_(services) {}

  Task<Answer> create(Call& call) {
    const json::value body = co_await call.json_body(kAnyNames);
    Consumer::Settings settings = co_await consumer_settings(call, body);
    if (is_stopped_) co_await kafka_client::stopping();
    const std::string name = consumer_name(body);
    const Key key = key_of(call, name);
    if (all_.contains(key))
      co_await refuse(Code::kConsumerExists, fmt::format("The consumer '{}' exists.", name));
    if (all_.size() >= kConsumersMax)
      co_await refuse(Code::kTooMany,
                      fmt::format("A broker has {} HTTP consumers at most. Delete some.", kConsumersMax));
    all_[key] = std::make_shared<Consumer>(call.client, std::move(settings), [this, key] {
      services_.loop.executor.post([gone = all_.extract(key)] {});
    });
    co_return v2_answer(
        json::object{{"instance_id", name},
                     {"base_uri", fmt::format("{}/consumers/{}/instances/{}", call.base_url(),
                                              url_encoded(call.arguments[0]), url_encoded(name))}});
  }

  Task<Answer> serve(Call& call, Handler handler, bool deletes) {
    const Key key = key_of(call, call.arguments[1]);
    const auto found = all_.find(key);
    if (found == all_.end())
      co_await refuse(
          Code::kNoConsumer,
          fmt::format(
              "This broker has no consumer '{}'. A consumer lives on the broker that made it, and ends "
              "after five minutes without a request.",
              call.arguments[1]));
    const std::shared_ptr<Consumer> consumer = found->second;
    if (deletes) all_.erase(found);
    const auto turn = co_await consumer->take_turn();
    co_return co_await handler(call, *consumer);
  }

  // The consumers commit and leave their groups, all at once.
  Task<> stop() {
    is_stopped_ = true;
    const auto all = std::exchange(all_, {});
    std::vector<Task<>> leaving;
    for (const auto& one : all) leaving.push_back(one.second->unsubscribe());
    for (const Task<>& one : leaving) {
      const Outcome<> left = co_await attempt(one);
      if (!left)
        log(LogLevel::kWarning, "An HTTP consumer ends without its last commit, or stays in its group: {}",
            printable(left.error().message));
    }
  }

 private:
  // The user, the groups of its token, the consumer group and the name. A consumer keeps the rights with which it was made.
  using Key = std::tuple<std::string, std::vector<std::string>, std::string, std::string>;
  static Key key_of(const Call& call, const std::string& name) {
    return {call.client->identity().user, call.client->identity().groups, call.arguments[0], name};
  }

  Services& services_;
  std::map<Key, std::shared_ptr<Consumer>> all_;
  bool is_stopped_ = false;
};

}  // namespace

StopConsumers add_consumer_routes(Routes& routes, Services& services) {
  const auto consumers = std::make_shared<Consumers>(services);
  const auto add = [&](std::string_view method, std::string_view path, Consumers::Handler handler,
                       bool deletes = false) {
    const auto serve = [consumers, handler, deletes](Call& call) {
      return consumers->serve(call, handler, deletes);
    };
    const bool is_poll = path.ends_with("/records");
    add_proxy_route(routes, {method, path, Effect::kMessages, kAnyNames, serve, is_poll},
                    is_poll ? kPollParameters : kPositionParameters);
  };
  add_proxy_route(routes,
                  {"POST", "/consumers/{}", Effect::kMessages, kAnyNames,
                   [consumers](Call& call) { return consumers->create(call); }},
                  kConsumerParameters);
  add("DELETE", "/consumers/{}/instances/{}", unsubscribe, true);
  add("POST", "/consumers/{}/instances/{}/subscription", subscribe);
  add("GET", "/consumers/{}/instances/{}/subscription", show_subscription);
  add("DELETE", "/consumers/{}/instances/{}/subscription", unsubscribe);
  add("POST", "/consumers/{}/instances/{}/assignments", assign);
  add("GET", "/consumers/{}/instances/{}/assignments", show_assignment);
  add("POST", "/consumers/{}/instances/{}/offsets", commit_given);
  add("GET", "/consumers/{}/instances/{}/offsets", show_committed);
  add("POST", "/consumers/{}/instances/{}/positions", seek);
  add("POST", "/consumers/{}/instances/{}/positions/beginning", seek_to<kBeginning>);
  add("POST", "/consumers/{}/instances/{}/positions/end", seek_to<kEnd>);
  add("GET", "/consumers/{}/instances/{}/records", poll);
  return [consumers] { return consumers->stop(); };
}

}  // namespace kontiki::gateway

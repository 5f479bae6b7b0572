#include "metadata/result_topics.h"

#include "metadata/queues.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace kontiki::metadata {
namespace {

constexpr std::string_view kResultsPrefix = "results.";

constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kNeededForResults{{
    {kTakesResults, "true"},
    {"cleanup.policy", "delete"},
    {"message.timestamp.type", "CreateTime"},
    {kQueueEnable, "false"},
    {kTakesDeadLetters, "false"},
    {kDeliveryTopic, ""},
}};

std::int64_t stored_results_ms(const Configs& queue) {
  static const std::string kName(kQueueResults);  // each take asks
  const auto at = queue.find(kName);
  std::int64_t ms = 0;
  if (at != queue.end() && is_queue(queue))
    std::from_chars(at->second.data(), at->second.data() + at->second.size(), ms);
  return ms;
}

}  // namespace

std::string results_topic(std::string_view queue) {
  return std::string(kResultsPrefix).append(queue);
}

std::string_view queue_of_results(std::string_view topic) {
  return topic.starts_with(kResultsPrefix) ? topic.substr(kResultsPrefix.size()) : std::string_view();
}

std::int64_t results_ms_of(const Configs& queue) {
  const std::int64_t ms = stored_results_ms(queue);
  return ms == kAutoResults ? kAutoResultsKeptMs : std::max<std::int64_t>(ms, 0);
}

bool has_auto_results(const Configs& queue) {
  return stored_results_ms(queue) == kAutoResults;
}

bool takes_results(const Configs& topic) {
  return topic_config_value(topic, kTakesResults) == "true";
}

const Topic* find_results_topic(const Cluster& cluster, std::string_view queue) {
  const Topic* topic = cluster.topic(results_topic(queue));
  return topic != nullptr && takes_results(topic->configs) ? topic : nullptr;
}

const Topic* queue_with_results_in(const Cluster& cluster, std::string_view topic) {
  const Topic* queue = cluster.topic(queue_of_results(topic));
  return queue != nullptr && results_ms_of(queue->configs) > 0 ? queue : nullptr;
}

bool is_for_auto_results(const Cluster& cluster, std::string_view topic) {
  const Topic* queue = queue_with_results_in(cluster, topic);
  const Topic* present = cluster.topic(topic);
  return queue != nullptr && has_auto_results(queue->configs) &&
         (present == nullptr || takes_results(present->configs));
}

// The brokers may have defaults that would end results early.
void complete_results_topic(std::int64_t results_ms, Configs& configs) {
  configs.emplace(kTakesResults, "true");
  configs.emplace("cleanup.policy", "delete");
  configs.emplace("message.timestamp.type", "CreateTime");
  configs.emplace("retention.ms", std::to_string(results_ms));
  configs.emplace("retention.bytes", "-1");
  complete_new_queue_topic(configs);
}

std::optional<std::string> check_results_topic(std::string_view topic, const Configs& configs) {
  for (const auto& [name, value] : kNeededForResults)
    if (topic_config_value(configs, name) != value)
      return fmt::format(R"(the topic "{}" has the results of the queue "{}", so its {} must be "{}")", topic,
                         queue_of_results(topic), name, value);
  return std::nullopt;
}

}  // namespace kontiki::metadata

#include "broker/api/hidden_topics.h"

#include "kafka/dead_letter.h"
#include "metadata/cluster.h"
#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/sqs_configs.h"
#include "metadata/settings/topic_configs.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <sstream>

namespace kontiki::broker {
namespace {

using IsHiddenTopic = std::function<bool(const std::string&)>;

constexpr std::string_view kLettersOfTopics =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

bool is_list_of_topics(std::string_view setting) {
  return setting == metadata::kDeliveryTopic || setting == metadata::kQueueDeadLetters ||
         setting == metadata::kDeadLetterTopic || setting == metadata::kSqsRedriveSources;
}

bool is_sqs_policy(std::string_view setting) {
  return setting == metadata::kSqsRedrivePolicy || setting == metadata::kSqsRedriveAllowPolicy ||
         setting == metadata::kSqsPolicy;
}

std::string list_without(const IsHiddenTopic& is_hidden, const std::string& list) {
  std::string shown;
  std::istringstream names(list);
  for (std::string name; std::getline(names, name, ',');)
    shown.append(shown.empty() ? "" : ",").append(is_hidden(name) ? kHiddenTopic : std::string_view(name));
  return shown;
}

// An ARN is arn:PARTITION:SERVICE:REGION:ACCOUNT:NAME. Only those count that have `service` before their name.
void hide_in_arns(const IsHiddenTopic& is_hidden, std::string_view service, std::string& text) {
  for (std::size_t arn = text.find("arn:"); arn != text.npos; arn = text.find("arn:", arn + 1)) {
    std::size_t at = arn;
    int colons = 0;
    for (; at < text.size() && text[at] != '"' && colons < 5; ++at) colons += text[at] == ':' ? 1 : 0;
    if (colons < 5 || !std::string_view(text).substr(arn, at - arn).contains(service)) continue;
    const std::string name = text.substr(at, text.find_first_not_of(kLettersOfTopics, at) - at);
    if (!name.empty() && is_hidden(name)) text.replace(at, name.size(), kHiddenTopic);
  }
}

void hide_in_sentences(const IsHiddenTopic& is_hidden, std::string& text) {
  std::set<std::string> names;
  const auto for_each_word = [&](const auto& visit) {
    for (std::size_t at = text.find_first_of(kLettersOfTopics); at != text.npos;
         at = text.find_first_of(kLettersOfTopics, at)) {
      std::string word = text.substr(at, text.find_first_not_of(kLettersOfTopics, at) - at);
      if (word.ends_with('.') && !is_hidden(word)) word.pop_back();  // the end of a sentence
      at += std::max<std::size_t>(visit(at, word), 1);
    }
  };
  for_each_word([&](std::size_t at, const std::string& word) {
    const std::string_view before = std::string_view(text).substr(0, at);
    const bool is_name = before.ends_with('"') || before.ends_with(':') || before.ends_with('\'') ||
                         before.ends_with("topic ") || before.ends_with("queue ");
    if (is_name && is_hidden(word)) names.insert(word);
    return word.size();
  });
  // Advice may repeat a name in a command.
  for_each_word([&](std::size_t at, const std::string& word) {
    if (!names.contains(word)) return word.size();
    text.replace(at, word.size(), kHiddenTopic);
    return kHiddenTopic.size();
  });
}

// The destination may have been deleted, which is then the reason of the failure.
void hide_in_move_task(const Caller& caller, const IsHiddenTopic& is_hidden, std::string& text) {
  boost::system::error_code error;
  boost::json::value task = boost::json::parse(text, error);
  if (error || !task.is_object()) return;
  const auto field = [&](std::string_view name) {
    const boost::json::value* value = task.get_object().if_contains(name);
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
  };
  const boost::json::value stored = task;
  const std::string destination = field("destination");
  if (!destination.empty() && is_hidden(destination)) task.get_object()["destination"] = kHiddenTopic;
  if (std::string failure = field("failure"); !failure.empty()) {
    const auto is_hidden_topic = [&](const std::string& name) {
      return !name.empty() && (name == destination || caller.cluster().topic(name) != nullptr) &&
             is_hidden(name);
    };
    hide_in_sentences(is_hidden_topic, failure);
    task.get_object()["failure"] = failure;
  }
  if (task != stored) text = boost::json::serialize(task);
}

}  // namespace

bool hides_topic(const Caller& caller, std::string_view topic) {
  return !caller.may(metadata::AclOperation::kDescribe, metadata::AclResource::kTopic, topic);
}

bool is_group_of_hidden_topic(const Caller& caller, std::string_view group) {
  if (group.starts_with(kafka::kRedriveGroupPrefix))
    return hides_topic(caller, group.substr(kafka::kRedriveGroupPrefix.size()));
  return metadata::queue_named(caller.cluster(), group) != nullptr && hides_topic(caller, group);
}

std::string shown_setting(const Caller& caller, const std::string& owner, std::string_view setting,
                          std::string value) {
  const auto is_hidden = [&](const std::string& name) {
    return name != metadata::kAllSources && name != metadata::own_dead_letter_topic(owner) &&
           hides_topic(caller, name);
  };
  if (is_list_of_topics(setting)) return list_without(is_hidden, value);
  if (is_sqs_policy(setting)) hide_in_arns(is_hidden, setting == metadata::kSqsPolicy ? ":sqs:" : ":", value);
  if (setting == metadata::kSqsMove) hide_in_move_task(caller, is_hidden, value);
  return value;
}

std::optional<std::string> check_no_hidden_topic(std::string_view setting, std::string_view value) {
  const bool names_topics =
      is_list_of_topics(setting) || is_sqs_policy(setting) || setting == metadata::kSqsMove;
  if (!names_topics || !value.contains(kHiddenTopic)) return std::nullopt;
  return fmt::format(
      "{} cannot get a value with {}, which stands for a topic that the user may not describe. Leave the "
      "setting as it is shown, or name each topic.",
      setting, kHiddenTopic);
}

void hide_topics_in_text(const Caller& caller, const std::set<std::string>& known, std::string& text) {
  const auto is_hidden = [&](const std::string& name) {
    return caller.cluster().topic(name) != nullptr && !known.contains(name) && hides_topic(caller, name);
  };
  hide_in_sentences(is_hidden, text);
}

}  // namespace kontiki::broker

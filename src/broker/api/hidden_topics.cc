#include "broker/api/hidden_topics.h"

#include "kafka/dead_letter.h"
#include "metadata/cluster.h"
#include "metadata/group_configs.h"
#include "metadata/queues.h"
#include "metadata/sqs_configs.h"
#include "metadata/topic_configs.h"

#include <algorithm>
#include <sstream>

namespace kontiki::broker {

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
  const std::string own_letters = metadata::own_dead_letter_topic(owner);
  if (setting == metadata::kSqsRedrivePolicy || setting == metadata::kSqsRedriveAllowPolicy)
    hide_topics_in_text(caller, {owner, own_letters}, value);
  if (setting != metadata::kDeliveryTopic && setting != metadata::kQueueDeadLetters &&
      setting != metadata::kDeadLetterTopic && setting != metadata::kSqsRedriveSources)
    return value;
  std::string shown;
  std::istringstream names(value);
  for (std::string name; std::getline(names, name, ',');) {
    const bool stays = name == metadata::kAllSources || name == own_letters || !hides_topic(caller, name);
    shown.append(shown.empty() ? "" : ",").append(stays ? std::string_view(name) : kHiddenTopic);
  }
  return shown;
}

void hide_topics_in_text(const Caller& caller, const std::set<std::string>& known, std::string& text) {
  constexpr std::string_view kNameLetters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const auto is_hidden = [&](const std::string& name) {
    return caller.cluster().topic(name) != nullptr && !known.contains(name) && hides_topic(caller, name);
  };
  std::set<std::string> names;
  const auto for_each_word = [&](const auto& visit) {
    for (std::size_t at = text.find_first_of(kNameLetters); at != text.npos;
         at = text.find_first_of(kNameLetters, at)) {
      std::string word = text.substr(at, text.find_first_not_of(kNameLetters, at) - at);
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

}  // namespace kontiki::broker

#include "metadata/topic_links.h"

#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <array>
#include <set>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace kontiki::metadata {
namespace {

using LinkFault = BrokenLink::Fault;
using LinkKind = TopicLink::Kind;

constexpr std::array kLinkFaults{LinkFault::kCircle, LinkFault::kDelays, LinkFault::kCompacted,
                                 LinkFault::kTakesNoLetters};

// Without the table of settings, which differs between versions.
std::string_view stored_value(const Configs& configs, std::string_view name) {
  const auto at = configs.find(std::string(name));
  return at == configs.end() ? std::string_view() : std::string_view(at->second);
}

std::string_view target_of(LinkKind kind, const Configs& source) {
  if (kind == LinkKind::kDelivery) return stored_value(source, kDeliveryTopic);
  if (kind == LinkKind::kLettersOfGroup) return stored_value(source, kDeadLetterTopic);
  return is_queue(source) ? stored_value(source, kQueueDeadLetters) : std::string_view();
}

// The settings of all topics, before or after a command.
struct TopicsView {
  const Cluster& cluster;
  std::map<std::string, Configs, std::less<>> touched = {};

  const Configs* find(std::string_view name) const {
    if (const auto at = touched.find(name); at != touched.end()) return &at->second;
    const Topic* topic = cluster.topic(name);
    return topic == nullptr ? nullptr : &topic->configs;
  }
  void take(const CreateTopic& command) { touched[command.name] = command.configs; }
  void take(const SetTopicConfigs& command) {
    if (const Topic* topic = cluster.topic(command.id))
      touched[topic->name] = changed(*find(topic->name), command);
  }
  void take(const MakeQueue& command) {
    for (const CreateTopic& one : command.created) take(one);
    for (const SetTopicConfigs& one : command.changed) take(one);
  }
  void take(const auto&) {}
};

bool comes_back(const TopicsView& topics, const TopicLink& link) {
  std::set<std::string_view> passed;
  for (std::string_view at = link.target; passed.insert(at).second;) {
    if (at == link.source) return true;
    const Configs* configs = topics.find(at);
    if (configs == nullptr) break;
    at = target_of(LinkKind::kLettersOfQueue, *configs);
  }
  return false;
}

bool has_fault(const TopicsView& topics, const TopicLink& link, LinkFault fault) {
  const Configs* target = topics.find(link.target);
  if (target == nullptr) return false;
  const bool is_of_queue = link.kind == LinkKind::kLettersOfQueue;
  switch (fault) {
    case LinkFault::kCircle:
      return is_of_queue && comes_back(topics, link);
    case LinkFault::kDelays:
      return !target_of(LinkKind::kDelivery, *target).empty();
    case LinkFault::kCompacted:
      return link.kind != LinkKind::kDelivery && stored_value(*target, "cleanup.policy").contains("compact");
    case LinkFault::kTakesNoLetters:
      return link.kind != LinkKind::kDelivery && stored_value(*target, kTakesDeadLetters) != "true" &&
             !(is_of_queue && is_queue(*target));
  }
  return false;
}

std::optional<BrokenLink> check_new_link(const TopicsView& after, LinkKind kind, const std::string& source,
                                         const Configs* old_configs, const Configs& configs) {
  const TopicLink link{kind, source, std::string(target_of(kind, configs))};
  if (old_configs != nullptr && target_of(kind, *old_configs) == link.target) return std::nullopt;
  for (const LinkFault fault : kLinkFaults)
    if (has_fault(after, link, fault)) return BrokenLink{link, fault, true};
  return std::nullopt;
}

// A topic that is created without the setting for dead letters can get it later. Until then the letters wait, as they
// did while it was missing.
std::optional<LinkFault> new_fault(const TopicsView& before, const TopicsView& after, const TopicLink& link) {
  for (const LinkFault fault : kLinkFaults)
    if (has_fault(after, link, fault) && !has_fault(before, link, fault) &&
        (fault != LinkFault::kTakesNoLetters || before.find(link.target) != nullptr))
      return fault;
  return std::nullopt;
}

std::optional<BrokenLink> check_target(const TopicsView& before, const TopicsView& after,
                                       const std::string& name) {
  // Most changes would suit a link of any kind, and need no search for links.
  if (!new_fault(before, after, {LinkKind::kLettersOfQueue, "/", name}) &&
      !new_fault(before, after, {LinkKind::kLettersOfGroup, "/", name}))
    return std::nullopt;
  for (const TopicLink& link : before.cluster.links().to(name)) {
    const bool stays =
        link.kind == LinkKind::kLettersOfGroup || target_of(link.kind, *after.find(link.source)) == name;
    if (const auto fault = new_fault(before, after, link); fault && stays)
      return BrokenLink{link, *fault, false};
  }
  return std::nullopt;
}

std::string_view setting_of(LinkKind kind) {
  if (kind == LinkKind::kDelivery) return kDeliveryTopic;
  return kind == LinkKind::kLettersOfQueue ? kQueueDeadLetters : kDeadLetterTopic;
}

std::string why_unfit(const TopicLink& link, LinkFault fault) {
  switch (fault) {
    case LinkFault::kCircle:
      return fmt::format("dead letters in \"{}\" would come back to \"{}\": name another topic", link.target,
                         link.source);
    case LinkFault::kDelays:
      return fmt::format("the topic \"{}\" has a {} itself: name one that has none", link.target,
                         kDeliveryTopic);
    case LinkFault::kCompacted:
      return fmt::format("the topic \"{}\" is compacted, and would lose dead letters: name another one",
                         link.target);
    case LinkFault::kTakesNoLetters:
      break;
  }
  return fmt::format("the topic \"{}\" takes no dead letters: set {}=true on it", link.target,
                     kTakesDeadLetters);
}

}  // namespace

const std::set<TopicLink>& LinkIndex::to(std::string_view target) const {
  static const std::set<TopicLink> kNoLinks;
  const auto at = by_target_.find(target);
  return at == by_target_.end() ? kNoLinks : at->second;
}

void LinkIndex::change_topic(const std::string& name, const Configs& before, const Configs& after) {
  change(LinkKind::kDelivery, name, before, after);
  change(LinkKind::kLettersOfQueue, name, before, after);
}

void LinkIndex::change_group(const std::string& name, const Configs& before, const Configs& after) {
  change(LinkKind::kLettersOfGroup, name, before, after);
}

void LinkIndex::change(LinkKind kind, const std::string& source, const Configs& before,
                       const Configs& after) {
  if (const auto at = by_target_.find(target_of(kind, before)); at != by_target_.end()) {
    at->second.erase({kind, source, at->first});
    if (at->second.empty()) by_target_.erase(at);
  }
  if (const std::string target(target_of(kind, after)); !target.empty())
    by_target_[target].insert(TopicLink{kind, source, target});
}

std::optional<BrokenLink> broken_link(const Cluster& cluster, const CommandBody& command) {
  const TopicsView before{cluster};
  if (const auto* group = std::get_if<SetGroupConfigs>(&command)) {
    const Configs& configs = cluster.configs_of_group(group->group);
    return check_new_link(before, LinkKind::kLettersOfGroup, group->group, &configs,
                          changed(configs, *group));
  }
  TopicsView after{cluster};
  std::visit([&](const auto& body) { after.take(body); }, command);
  for (const auto& [name, configs] : after.touched)
    for (const LinkKind kind : {LinkKind::kDelivery, LinkKind::kLettersOfQueue})
      if (auto broken = check_new_link(after, kind, name, before.find(name), configs)) return broken;
  for (const auto& [name, configs] : after.touched)
    if (auto broken = check_target(before, after, name)) return broken;
  return std::nullopt;
}

std::string describe_link(const TopicLink& link, bool names_source) {
  const bool is_delivery = link.kind == LinkKind::kDelivery;
  const std::string_view kind = is_delivery                              ? "topic"
                                : link.kind == LinkKind::kLettersOfQueue ? "queue"
                                                                         : "group";
  return fmt::format("{} sends its {} to \"{}\"",
                     names_source ? fmt::format("the {} {:?}", kind, link.source) : fmt::format("a {}", kind),
                     is_delivery ? "delayed records" : "dead letters", link.target);
}

std::string explain_link(const BrokenLink& broken, bool names_source) {
  const TopicLink& link = broken.link;
  if (broken.is_new) return fmt::format("{}: {}", setting_of(link.kind), why_unfit(link, broken.fault));
  std::string rule = "cannot send them back";
  if (broken.fault == LinkFault::kDelays) rule = fmt::format("cannot have a {} itself", kDeliveryTopic);
  if (broken.fault == LinkFault::kCompacted) rule = "cannot be compacted, which would lose letters";
  if (broken.fault == LinkFault::kTakesNoLetters) rule = fmt::format("needs {}=true", kTakesDeadLetters);
  return fmt::format("{}, so that topic {}: change the sender's {} first", describe_link(link, names_source),
                     rule, setting_of(link.kind));
}

}  // namespace kontiki::metadata

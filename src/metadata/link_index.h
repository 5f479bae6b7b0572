// LinkIndex: the links of all topics and groups, by their targets. A value; a derived part of the Cluster. See topic_links.h.
#pragma once

#include "metadata/types.h"

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace kontiki::metadata {

struct TopicLink {
  enum class Kind : std::uint8_t { kDelivery, kLettersOfQueue, kLettersOfGroup };
  Kind kind = Kind::kDelivery;
  std::string source = {};  // a topic, or a group
  std::string target = {};
  friend auto operator<=>(const TopicLink&, const TopicLink&) = default;
};

class LinkIndex {
 public:
  const std::set<TopicLink>& to(std::string_view target) const;
  // The settings of a topic or group that does not exist are empty.
  void change_topic(const std::string& name, const Configs& before, const Configs& after);
  void change_group(const std::string& name, const Configs& before, const Configs& after);
  friend bool operator==(const LinkIndex&, const LinkIndex&) = default;

 private:
  void change(TopicLink::Kind kind, const std::string& source, const Configs& before, const Configs& after);

  std::map<std::string, std::set<TopicLink>, std::less<>> by_target_;  // Invariant: none is empty.
};

}  // namespace kontiki::metadata

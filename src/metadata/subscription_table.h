// SubscriptionTable: which share groups read which topics. A value; part of the Cluster.
#pragma once

#include "base/bytes_io.h"
#include "metadata/types.h"

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::metadata {

class SubscriptionTable {
 public:
  std::size_t size() const { return by_group_.size(); }
  const GroupSubscriptions& of(const TopicId& id) const;
  bool has_group(std::string_view group) const;
  // The ids rise.
  std::vector<TopicId> topics_of(const std::string& group) const;

  // These two return false if they change nothing.
  bool add(const std::string& group, const TopicId& id, const GroupSubscription& subscription);
  bool remove(const std::string& group, const TopicId& id);
  void remove_topic(const TopicId& id);
  // The queue has got more partitions.
  void note_growth(const Topic& queue);

  void write(ByteWriter& out) const;
  bool read(ByteReader& in, const std::function<bool(const TopicId&)>& is_topic);
  friend bool operator==(const SubscriptionTable&, const SubscriptionTable&) = default;

 private:
  // Invariant: none is empty, and each is of a topic that exists.
  std::map<TopicId, GroupSubscriptions> by_topic_;
  // It is derived from the above. Bounded by limits::kGroupSubscriptionsMax.
  std::set<std::pair<std::string, TopicId>> by_group_;
};

}  // namespace kontiki::metadata

// assign: gives the partitions of a group to its consumers, like Kafka's assignors "uniform" and "range". A
// function of the subscriptions and of the assignment before. Its own result, given as the assignment before,
// stays as it is.
#pragma once

#include "group/types.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::group {

// The settings of one group that may change while its coordinator runs.
struct Rules {
  std::int32_t consumer_session_timeout_ms = 45'000;
  std::int32_t share_session_timeout_ms = 45'000;
  std::size_t share_size_max = 200;
  // By group.consumer.migration.policy.
  bool may_upgrade = false;
  bool may_downgrade = false;
};

// What it must know of topics. The broker's; asked on the shard of the group.
class TopicDirectory {
 public:
  struct Topic {
    TopicId id;
    std::int32_t partitions = 0;
  };
  virtual ~TopicDirectory() = default;
  // Another one whenever an answer below may have changed.
  virtual std::uint64_t version() const = 0;
  virtual std::optional<Topic> find(std::string_view name) const = 0;
  virtual bool has(const TopicId& id) const = 0;
  // The names that match as a whole. None: this is not a regular expression.
  virtual std::optional<std::vector<std::string>> matching(const std::string& regex) const = 0;
  virtual Rules rules(const std::string& group) const = 0;
};

inline constexpr std::string_view kUniform =
    "uniform";  // as even as can be, moving as few partitions as that takes
inline constexpr std::string_view kRange =
    "range";  // of each topic a stretch, the same of all with as many partitions
bool is_assignor(std::string_view name);
// The one that most of them would like.
std::string_view chosen_assignor(std::span<const Consumer* const> consumers);

// Targets, one for each consumer.
std::vector<Partitions> assign(std::string_view assignor, std::span<const Consumer* const> consumers,
                               const TopicDirectory& topics);

}  // namespace kontiki::group

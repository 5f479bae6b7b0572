// EarlyExpiry: records that are dated long ago when they come are acknowledged, and gone a minute later. Their
// producer gives seconds where milliseconds belong, or copies old events. The log says so, once an hour for each
// topic. Each shard notices, that of number 0 tells. Owned by the ShardBroker.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace kontiki::broker {

class ShardContext;

class EarlyExpiry {
 public:
  explicit EarlyExpiry(ShardContext& shard) : shard_(shard) {}

  // A batch was taken whose newest record has this date; -1: none.
  void note(const std::string& topic, std::int64_t dated_ms, std::int64_t now_ms, std::int64_t retention_ms);

 private:
  bool is_told(const std::string& topic);
  void tell(const std::string& topic, std::int64_t dated_ms, std::int64_t retention_ms);

  ShardContext& shard_;
  std::map<std::string, std::int64_t> told_us_;  // at most kTopicsMax
};

}  // namespace kontiki::broker

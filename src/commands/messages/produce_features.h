// FirstUses: lets the jobs of `kontiki produce` turn on the features of their queue. It refuses what the leader would refuse,
// before the job is sent. Owned by the command.
#pragma once

#include "commands/terminal/shared.h"
#include "metadata/first_use.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::commands {

class FirstUses {
 public:
  FirstUses(metadata::QueueRules rules, std::size_t partitions, std::uint32_t level)
      : rules_(std::move(rules)), partitions_(partitions), level_(level) {}

  const metadata::QueueRules& rules() const { return rules_; }
  // These two return the reason why the queue would not obey, or nothing.
  std::optional<std::string> objection_to(metadata::QueueFeature feature) const;
  std::optional<std::string> objection_to(std::string_view header, std::string_view value) const;
  // Gives a token to the first records that need a feature. The token is valid until the next call.
  void ask(RecordView& record);
  void rewind() { asked_.clear(); }  // no record was sent

 private:
  // One is not enough, because the queue may refuse it for another reason. Each token costs the broker memory.
  static constexpr std::int64_t kTokensPerFeature = 1'000;

  metadata::QueueRules rules_;
  std::size_t partitions_;
  std::uint32_t level_;
  std::map<metadata::QueueFeature, std::int64_t> asked_;  // Invariant: rules_ lack each of them.
  std::string token_;
};

}  // namespace kontiki::commands

// Queue: a queue as SQS sees it. Its attributes and tags are settings of its topic. Pure.
#pragma once

#include "gateway/sqs/shapes.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/types.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::gateway::sqs {

inline constexpr std::string_view kAccount = "000000000000";
inline constexpr std::int32_t kVisibilitySecondsMax = 43'200;
inline constexpr std::int32_t kMessageBytesMax = 1 << 20;  // also of a batch

struct Queue {
  std::string name = {};
  metadata::Configs configs = {};
  metadata::QueueRules rules = {};
  TopicRef topic = {};

  bool is_fifo() const { return name.ends_with(".fifo") && rules.is_ordered; }
  std::string_view setting(std::string_view setting_name) const;
  std::int64_t number(std::string_view setting_name) const;
};

// Clients build URLs and ARNs themselves, with any host, region and account. So only the name counts.
std::string queue_arn(std::string_view region, std::string_view name);
Outcome<std::string> name_in_arn(std::string_view arn);
std::string_view name_in_url(std::string_view url);
// Of a queue or of an entry of a batch: 1 to 80 letters, digits, '-' and '_'.
bool is_plain_name(std::string_view name);

// The choices of this broker's operator.
struct Terms {
  bool accepts_unenforced = false;
};
unexpected<Problem> wrong_value(std::string_view name, std::string_view value, std::string_view rule);

json::object tags_of(const Queue& queue);
Outcome<std::string> tags_setting(const json::object& tags);

}  // namespace kontiki::gateway::sqs

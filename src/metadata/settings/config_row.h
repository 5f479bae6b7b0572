// TopicConfig: one row of a table of settings. Constant.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

// Values are those of DescribeConfigs' config type.
enum class ConfigType : std::int8_t {
  kBoolean = 1,
  kString = 2,
  kInt = 3,
  kLong = 5,
  kDouble = 6,
  kList = 7
};

// A setting in a table: of topics in topic_configs.h, of share groups in group_configs.h.
struct TopicConfig {
  std::string_view name;
  ConfigType type;
  std::string_view default_value;
  std::string_view documentation;
  std::int64_t min = 0;                        // kInt, kLong and kDouble
  std::int64_t max = 0;                        // likewise
  std::vector<std::string_view> allowed = {};  // kBoolean, kString, and each item of a kList; empty: any
  std::string_view why = {};                   // there are no others, though Kafka has some
};

}  // namespace kontiki::metadata

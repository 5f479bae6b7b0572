#include "metadata/schemas/id_checks.h"

#include <algorithm>
#include <array>

namespace kontiki::metadata {
namespace {

using SchemaCheckNames = std::array<std::string_view, 2>;
constexpr SchemaCheckNames kKeySchemaChecks{"confluent.key.schema.validation",
                                            "redpanda.key.schema.id.validation"};
constexpr SchemaCheckNames kValueSchemaChecks{"confluent.value.schema.validation",
                                              "redpanda.value.schema.id.validation"};

bool has_schema_check(const Configs& configs, const SchemaCheckNames& names) {
  return std::ranges::any_of(configs, [&](const auto& one) {
    return std::ranges::count(names, one.first) > 0 && one.second == "true";
  });
}

}  // namespace

std::vector<TopicConfig> schema_check_configs() {
  constexpr std::string_view kStrategy = "io.confluent.kafka.serializers.subject.TopicNameStrategy";
  std::vector<TopicConfig> all;
  for (const std::string_view name : kKeySchemaChecks)
    all.push_back(
        {name, ConfigType::kBoolean, "false", "Whether a key must name a schema of the subject TOPIC-key."});
  for (const std::string_view name : kValueSchemaChecks)
    all.push_back({name, ConfigType::kBoolean, "false",
                   "Whether a value must name a schema of the subject TOPIC-value."});
  for (const std::string_view name :
       {"confluent.key.subject.name.strategy", "confluent.value.subject.name.strategy",
        "redpanda.key.subject.name.strategy", "redpanda.value.subject.name.strategy"})
    all.push_back({.name = name,
                   .type = ConfigType::kString,
                   .default_value = kStrategy,
                   .documentation = "How the check of schema ids finds the subject.",
                   .allowed = {kStrategy, "TopicNameStrategy"},
                   .why = "the broker checks only the subjects TOPIC-key and TOPIC-value"});
  return all;
}

bool is_schema_check_config(std::string_view name) {
  static const std::vector<TopicConfig> kAll = schema_check_configs();
  return std::ranges::count(kAll, name, &TopicConfig::name) > 0;
}

bool checks_key_schemas(const Configs& configs) {
  return has_schema_check(configs, kKeySchemaChecks);
}

bool checks_value_schemas(const Configs& configs) {
  return has_schema_check(configs, kValueSchemaChecks);
}

}  // namespace kontiki::metadata

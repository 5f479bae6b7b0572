#include "gateway/sqs/policies.h"

#include "base/limits.h"
#include "gateway/calls/call.h"
#include "gateway/sqs/xml.h"
#include "metadata/names.h"
#include "metadata/settings/sqs_configs.h"
#include "metadata/settings/topic_configs.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::size_t kSourceQueuesMax = 10;

// Each of these checks an attribute's text, and gives the settings that have its effect.
using Effects = Outcome<SettingChanges>;

Effects effects_of_redrive(std::string_view text) {
  SettingChanges settings;
  std::string& tries = settings[std::string(metadata::kQueueTries)].emplace("-1");
  std::string& target = settings[std::string(metadata::kQueueDeadLetters)].emplace();
  if (text.empty()) return settings;
  static const Shape kPolicy = {{"deadLetterTargetArn", Field::Kind::kText, true},
                                {"maxReceiveCount", Field::Kind::kNumber, true}};
  auto policy = records::parse_json(text);
  if (!policy || !policy->is_object() || !conform(policy->get_object(), kPolicy))
    return invalid("A RedrivePolicy is a JSON object with deadLetterTargetArn and maxReceiveCount.");
  const auto count = number_in(policy->get_object(), "maxReceiveCount", 1, 1000);
  const auto name = name_in_arn(text_in(policy->get_object(), "deadLetterTargetArn").value_or(""));
  if (!count || !name) return unexpected(count ? name.error() : count.error());
  tries = std::to_string(count->value_or(0));
  target = *name;
  return settings;
}

Effects effects_of_allowance(std::string_view text) {
  SettingChanges settings;
  std::string& sources = settings[std::string(metadata::kSqsRedriveSources)].emplace(metadata::kAllSources);
  if (text.empty()) return settings;
  static const Shape kPolicy = {{"redrivePermission", Field::Kind::kText, true},
                                {"sourceQueueArns", Field::Kind::kList}};
  const auto wrong =
      wrong_value("RedriveAllowPolicy", text,
                  "it is a JSON object whose redrivePermission is allowAll, denyAll, or byQueue with 1 to 10 "
                  "sourceQueueArns");
  auto policy = records::parse_json(text);
  if (!policy || !policy->is_object() || !conform(policy->get_object(), kPolicy)) return wrong;
  const std::string_view permission = text_in(policy->get_object(), "redrivePermission").value_or("");
  const json::array& arns = list_in(policy->get_object(), "sourceQueueArns");
  if (arns.empty() && permission == "allowAll") return settings;
  if (permission != (arns.empty() ? "denyAll" : "byQueue") || arns.size() > kSourceQueuesMax) return wrong;
  std::set<std::string> names;
  for (const json::value& arn : arns) {
    const auto name = name_in_arn(arn.get_string());
    if (!name) return unexpected(name.error());
    if (!metadata::is_valid_topic_name(*name))
      return wrong_value("RedriveAllowPolicy", text,
                         fmt::format("{} is not the name of a queue", quoted_text(*name)));
    names.insert(*name);
  }
  sources = fmt::format("{}", fmt::join(names, ","));
  return settings;
}

Effects effects_of_access(std::string_view text) {
  const auto policy = records::parse_json(text.empty() ? "{}" : text);
  if (!policy || !policy->is_object()) return wrong_value("Policy", text, "it must be a JSON object");
  return SettingChanges();
}

Effects effects_of_key(std::string_view /*text*/) {
  return SettingChanges();
}

Effects effects_of_reuse(std::string_view text) {
  const std::int64_t seconds = whole_number_of(text).value_or(0);
  if (!text.empty() && (seconds < 60 || seconds > 86'400))
    return wrong_value("KmsDataKeyReusePeriodSeconds", text, "it must be from 60 to 86400");
  return SettingChanges();
}

Effects effects_of_sse(std::string_view text) {
  if (!text.empty() && text != "true" && text != "false")
    return wrong_value("SqsManagedSseEnabled", text, "it must be true or false");
  return SettingChanges();
}

struct PolicyAttribute {
  std::string_view name;
  std::string_view setting;  // of its text
  Effects (*effects)(std::string_view);
  bool is_enforced = false;
  std::string_view idle_value = {};  // asks for nothing, as an empty one does

  bool is_idle(std::string_view text) const { return text.empty() || text == idle_value; }
};
constexpr PolicyAttribute kPolicyAttributes[] = {
    {"RedrivePolicy", metadata::kSqsRedrivePolicy, effects_of_redrive, true},
    {"RedriveAllowPolicy", metadata::kSqsRedriveAllowPolicy, effects_of_allowance, true},
    {"Policy", metadata::kSqsPolicy, effects_of_access},
    {"KmsMasterKeyId", metadata::kSqsKmsKey, effects_of_key},
    {"KmsDataKeyReusePeriodSeconds", metadata::kSqsKmsReuse, effects_of_reuse, false, "300"},
    {"SqsManagedSseEnabled", metadata::kSqsSse, effects_of_sse, false, "false"},
};

// Brokers trim the value of a setting. So a text with blanks at its ends is stored as a JSON string.
std::string stored_form(std::string_view setting, std::string_view text) {
  const bool is_safe = !text.starts_with('"') && metadata::tidy_topic_config(setting, text) == text;
  return is_safe ? std::string(text) : json::serialize(json::string(text));
}

std::string written_form(std::string_view stored) {
  if (!stored.starts_with('"')) return std::string(stored);
  const auto text = records::parse_json(stored);
  return std::string(text && text->is_string() ? std::string_view(text->get_string()) : stored);
}

// For a queue whose settings came from elsewhere.
void show_effects(const Queue& queue, std::string_view region, json::object& attributes) {
  attributes["SqsManagedSseEnabled"] = "false";
  if (queue.rules.tries != metadata::kUnlimitedTries && !queue.rules.dead_letter_topic.empty())
    attributes["RedrivePolicy"] = json::serialize(
        json::object{{"deadLetterTargetArn", queue_arn(region, queue.rules.dead_letter_topic)},
                     {"maxReceiveCount", queue.rules.tries}});
  json::array arns;
  bool allows_all = false;
  for_each_part(queue.setting(metadata::kSqsRedriveSources), ',', [&](std::string_view name) {
    allows_all |= name == metadata::kAllSources;
    arns.emplace_back(queue_arn(region, name));
  });
  if (allows_all) return;
  json::object policy;
  policy["redrivePermission"] = arns.empty() ? "denyAll" : "byQueue";
  if (!arns.empty()) policy["sourceQueueArns"] = std::move(arns);
  attributes["RedriveAllowPolicy"] = json::serialize(policy);
}

}  // namespace

bool is_policy_attribute(std::string_view name) {
  return std::ranges::count(kPolicyAttributes, name, &PolicyAttribute::name) > 0;
}

Outcome<> add_policy_attribute(std::string_view name, std::string_view value, const Terms& terms,
                               SettingChanges& settings) {
  const PolicyAttribute& row = *std::ranges::find(kPolicyAttributes, name, &PolicyAttribute::name);
  const bool is_unenforced = !row.is_enforced && !row.is_idle(value);
  if (is_unenforced && !terms.accepts_unenforced)
    return fault(
        Fault::kUnsupportedOperation,
        fmt::format(
            "Kontiki does not enforce the attribute {}. Access rules take the place of policies, and an "
            "encrypted disk that of KMS. Leave it out, or start the brokers with "
            "--sqs-accept-unenforced true to store it without effect.",
            name));
  Effects effects = row.effects(value);
  if (!effects) return unexpected(effects.error());
  std::string stored = stored_form(row.setting, value);
  if (stored.size() > limits::kMetadataTextBytesMax || !is_xml_text(value))
    return wrong_value(name, value,
                       fmt::format("it must be text of at most {} bytes", limits::kMetadataTextBytesMax));
  settings[std::string(row.setting)] = std::move(stored);
  settings.merge(*effects);
  return {};
}

void show_policy_attributes(const Queue& queue, std::string_view region, json::object& attributes) {
  show_effects(queue, region, attributes);
  for (const PolicyAttribute& row : kPolicyAttributes) {
    const std::string text = written_form(queue.setting(row.setting));
    const Effects effects = row.effects(text);
    // A command or a Kafka tool may have changed the settings since.
    const auto holds = [&](const auto& effect) { return effect.second == queue.setting(effect.first); };
    if (!text.empty() && effects && std::ranges::all_of(*effects, holds)) attributes[row.name] = text;
  }
}

bool mean_the_same(std::string_view setting, std::string_view one, std::string_view other) {
  if (one == other) return true;
  const PolicyAttribute* row = std::ranges::find(kPolicyAttributes, setting, &PolicyAttribute::setting);
  if (row == std::end(kPolicyAttributes)) return false;
  // Other settings hold the meaning of an attribute that is enforced.
  if (row->is_enforced || (row->is_idle(one) && row->is_idle(other))) return true;
  const auto first = records::parse_json(written_form(one));
  const auto second = records::parse_json(written_form(other));
  return first && second && *first == *second;
}

std::string unenforced_attributes(const metadata::Configs& configs) {
  std::string names;
  for (const PolicyAttribute& row : kPolicyAttributes)
    if (!row.is_enforced && !row.is_idle(metadata::topic_config_value(configs, row.setting)))
      names.append(names.empty() ? "" : ", ").append(row.name);
  return names;
}

}  // namespace kontiki::gateway::sqs

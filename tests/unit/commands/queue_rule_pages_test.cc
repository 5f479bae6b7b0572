// The manual and openapi.json say what the table of the rules of queues says. KONTIKI_REWRITE=1 writes their parts anew.
#include "commands/queues/queue_rule_text.h"
#include "support/source_dir.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <string_view>

namespace kontiki::commands {
namespace {

using metadata::QueueRule;

// The part of the file begins after `before`, and ends at the next `after`.
void check_part(const char* file, std::string_view before, std::string_view after, const std::string& part) {
  const auto path = support::source_dir() / file;
  std::ifstream in(path);
  std::string text((std::istreambuf_iterator<char>(in)), {});
  ASSERT_TRUE(text.contains(before)) << before;
  const std::size_t begin = text.find(before) + before.size();
  const std::size_t size = text.find(after, begin) - begin;
  if (std::getenv("KONTIKI_REWRITE") != nullptr)
    std::ofstream(path) << text.replace(begin, size, part);
  else
    EXPECT_EQ(text.substr(begin, size), part) << file << ": run this test with KONTIKI_REWRITE=1";
}

std::string property_of(const QueueRule& rule) {
  const bool is_topic = rule.form == QueueRule::Form::kTopic;
  std::string type = is_topic || rule.form == QueueRule::Form::kRate || rule.form == QueueRule::Form::kChoice
                         ? R"("string")"
                     : rule.form == QueueRule::Form::kSwitch ? R"("boolean")"
                                                             : R"("integer")";
  if (is_topic || !rule.no_limit.empty())
    type = fmt::format(R"([{}, "null"], "description": "{}. null: {}.")", type, rule.help,
                       is_topic ? "none" : rule.no_limit);
  return fmt::format(",\n        \"{}\": {{\"type\": {}}}", rule.json, type);
}

TEST(QueueRulePages, TheManualHasEveryFlag) {
  std::string table = "|---|---|---|---|";
  for (const QueueRule& rule : metadata::queue_rule_table()) {
    if (rule.flag.empty()) continue;
    table +=
        fmt::format("\n| `{}` | {} | {} | `{}`", rule.flag, initial_text(rule), rule.help, rule.config.name);
    if (rule.form == QueueRule::Form::kWaits) table += fmt::format(", `{}`", metadata::kQueueBackoffMax);
    table += " |";
    if (!rule.off_flag.empty()) table += fmt::format("\n| `{}` | | {} | |", rule.off_flag, rule.off_help);
  }
  check_part("docs/build/queues.md", "| flag | default | meaning | setting of the topic |\n", "\n\n", table);
}

TEST(QueueRulePages, TheConsolesFormHasEveryRule) {
  using enum QueueRule::Form;
  const std::map<QueueRule::Form, std::string_view> forms = {
      {kCount, "count"}, {kDuration, "duration"}, {kWaits, "duration"}, {kSwitch, "switch"},
      {kRate, "rate"},   {kTopic, "topic"},       {kChoice, "choice"}};
  std::ifstream in(support::source_dir() / "src/console/queue-rules.js");
  const std::string script((std::istreambuf_iterator<char>(in)), {});
  for (const QueueRule& rule : metadata::queue_rule_table()) {
    if (rule.config.name == metadata::kQueuePaused) continue;  // it has a button
    const std::string row = fmt::format(R"(name: "{}", form: "{}")", rule.json, forms.at(rule.form));
    EXPECT_TRUE(script.contains(row)) << "RULE_FORM lacks " << row;
  }
}

TEST(QueueRulePages, OpenApiHasEveryField) {
  std::string required, shown, chosen;
  for (const QueueRule& rule : metadata::queue_rule_table()) {
    chosen += property_of(rule);
    if (!rule.has_field()) continue;
    required += fmt::format(R"(, "{}")", rule.json);
    shown += property_of(rule);
  }
  constexpr const char* kUnset =
      R"("unset": {"type": "array", "items": {"type": "string"}, )"
      R"("description": "The rules that nobody has chosen. A job that needs one turns it on."})";
  constexpr std::string_view kNextSchema = ",\n      \"";
  check_part("src/console/openapi.json", R"(      "QueueRules": )", kNextSchema,
             R"({"type": "object", "required": ["name", "partitions")" + required +
                 R"(], "properties": {"name": {"type": "string"}, "partitions": {"type": "integer"})" +
                 shown + ",\n        " + kUnset + "}}");
  check_part("src/console/openapi.json", R"(      "QueueChange": )", kNextSchema,
             R"({"type": "object", "properties": {"partitions": {"type": "integer"}, )"
             R"("settings": {"$ref": "#/components/schemas/SettingValues"})" +
                 chosen + "}}");
}

}  // namespace
}  // namespace kontiki::commands

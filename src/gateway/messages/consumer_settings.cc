#include "gateway/messages/consumer_settings.h"

#include "gateway/messages/proxy_routes.h"

#include <algorithm>

namespace kontiki::gateway {
namespace {

// Scripts give settings as strings, numbers and booleans alike.
std::string setting_text(const JsonFields& fields, std::string_view name, std::string_view usual) {
  const json::value& value = fields.field(name);
  return value.is_null()     ? std::string(usual)
         : value.is_string() ? std::string(value.get_string())
                             : json_text(value);
}

std::int64_t setting_number(const JsonFields& fields, std::string_view name, std::int64_t low,
                            std::int64_t usual) {
  const auto number = records::parse_json(setting_text(fields, name, std::to_string(usual)));
  if (number && number->is_int64() && number->get_int64() >= low)
    return std::min<std::int64_t>(number->get_int64(), INT32_MAX);
  fields.reject(name, "a whole number of at least " + std::to_string(low));
  return usual;
}

// The REST Proxy has a name of its own for Kafka's setting.
bool commits_by_itself(const JsonFields& fields) {
  const std::string_view name =
      fields.has("enable.auto.commit") ? "enable.auto.commit" : "auto.commit.enable";
  const std::string commits = setting_text(fields, name, "true");
  if (commits != "true" && commits != "false") fields.reject(name, "true or false");
  if (setting_text(fields, "auto.commit.enable", commits) != commits)
    fields.reject("auto.commit.enable", "the same as \"enable.auto.commit\", or left out");
  return commits == "true";
}

}  // namespace

Outcome<Consumer::Settings> consumer_settings(Call& call, const json::value& body) {
  std::string error;
  const JsonFields fields = fields_named(call, body, kConsumerNames, error);
  Consumer::Settings settings{call.arguments[0]};
  if (setting_text(fields, "group.id", settings.group) != settings.group)
    fields.reject("group.id", "the group of the path, or left out");
  const auto format = embedded_named(setting_text(fields, "format", "binary"));
  if (!format) fields.reject("format", "binary, json or text; formats with schemas are not supported");
  settings.format = format.value_or(Embedded::kBinary);
  const std::string reset = setting_text(fields, "auto.offset.reset", "latest");
  if (reset != "earliest" && reset != "latest" && reset != "none")
    fields.reject("auto.offset.reset", "earliest, latest or none");
  settings.reset = reset == "earliest" ? kBeginning : kEnd;
  if (reset == "none") settings.reset.reset();
  const std::string isolation = setting_text(fields, "isolation.level", "read_committed");
  if (isolation == "read_uncommitted")
    settings.isolation = Isolation::kUncommitted;
  else if (isolation != "read_committed")
    fields.reject("isolation.level", "read_committed or read_uncommitted");
  settings.commits_by_itself = commits_by_itself(fields);
  settings.commit_ms = setting_number(fields, "auto.commit.interval.ms", 0, settings.commit_ms);
  settings.records_max = setting_number(fields, "max.poll.records", 1, settings.records_max);
  settings.wait_ms = setting_number(fields, "requestWaitMs", 0, settings.wait_ms);
  settings.wait_ms = setting_number(fields, "consumer.request.timeout.ms", 0, settings.wait_ms);
  if (!error.empty()) return unexpected(check_body(error, Code::kBadConsumerSetting).error());
  return settings;
}

std::string consumer_name(const json::value& body) {
  std::string error;
  const JsonFields fields(body, error);
  return setting_text(fields, "id", setting_text(fields, "name", "rest-consumer-" + random_token()));
}

}  // namespace kontiki::gateway

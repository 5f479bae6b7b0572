// /config and /mode: the settings of the registry, and of each subject.
#include "gateway/schemas/registry_calls.h"

#include <fmt/format.h>

namespace kontiki::gateway {
namespace {

bool is_about_mode(const Call& call) {
  return call.request.path.starts_with("/mode");
}

std::string subject_of_settings(const Call& call) {
  return call.arguments.empty() ? "" : call.arguments[0];
}

json::object registry_settings_json(const Call& call, const SchemaSettings& settings) {
  if (!is_about_mode(call))
    return kafka_client::schema_config_json(
        settings, call.request.method == "PUT" ? "compatibility" : "compatibilityLevel");
  json::object shown;
  if (!settings.mode.empty()) shown["mode"] = settings.mode;
  return shown;
}

Task<Answer> show_registry_settings(Call& call) {
  const kafka_client::SchemaQuery query{
      .of = kafka_client::SchemaQuery::kSubject, .subject = subject_of_settings(call), .with_schemas = false};
  const kafka_client::SchemaSet read = co_await kafka_client::read_schemas(*call.client, query);
  if (query.subject.empty() || registry_flag(call, "defaultToGlobal"))
    co_return Answer(registry_settings_json(call, read.settings_for(query.subject)));
  const json::object own = registry_settings_json(call, read.own_settings(query.subject));
  const SchemaFault fault = is_about_mode(call) ? SchemaFault::kNoMode : SchemaFault::kNoLevel;
  if (own.empty())
    co_await kafka_client::refuse_schema(
        fault, fmt::format("Subject '{}' follows the global setting.", query.subject));
  co_return Answer(own);
}

Outcome<SchemaSettings> registry_settings_in(Call& call, const json::value& body) {
  static constexpr Names kOfMode{.obeyed = "mode"};
  static constexpr Names kOfConfig{.obeyed = "compatibility compatibilityPolicy normalize",
                                   .harmless = "compatibilityLevel"};
  std::string error;
  const bool is_mode = is_about_mode(call);
  const JsonFields fields = fields_named(call, body, is_mode ? kOfMode : kOfConfig, error);
  // Some clients send the name that GET has.
  const std::string_view level_name = fields.has("compatibility") ? "compatibility" : "compatibilityLevel";
  SchemaSettings given = is_mode ? SchemaSettings{.mode = kafka_client::schema_word_in(fields, "mode")}
                                 : kafka_client::schema_config_in(fields, level_name);
  if (error.empty() && given == SchemaSettings())
    error = fmt::format("it needs the field \"{}\"", is_mode ? "mode" : "compatibility");
  if (auto checked =
          check_body(error, static_cast<Code>(is_mode ? SchemaFault::kBadMode : SchemaFault::kBadLevel));
      !checked)
    return unexpected(checked.error());
  return given;
}

Task<Answer> put_registry_settings(Call& call) {
  const json::value body = co_await call.json_body(kAnyNames);
  const SchemaSettings given = co_await registry_settings_in(call, body);
  const std::function<void(SchemaSettings&)> edit = [&given](SchemaSettings& settings) {
    for (const auto field :
         {&SchemaSettings::level, &SchemaSettings::policy, &SchemaSettings::normalize, &SchemaSettings::mode})
      if (!(given.*field).empty()) settings.*field = given.*field;
  };
  const std::string subject = subject_of_settings(call);
  call.change = json_text(registry_settings_json(call, given));
  co_await kafka_client::edit_schema_settings(*call.client, subject, edit, registry_flag(call, "force"));
  co_return Answer::of_text(call.change);
}

Task<Answer> delete_registry_settings(Call& call) {
  const std::function<void(SchemaSettings&)> edit = [&call](SchemaSettings& settings) {
    if (is_about_mode(call))
      settings.mode.clear();
    else
      settings = {.mode = settings.mode};
  };
  const std::string subject = subject_of_settings(call);
  SchemaSettings before = co_await kafka_client::edit_schema_settings(*call.client, subject, edit);
  if (subject.empty()) before = before.over(SchemaSettings());
  const json::object shown = registry_settings_json(call, before);
  if (shown.empty())
    co_await kafka_client::refuse_schema(
        SchemaFault::kNoSubject, fmt::format("Subject '{}' has no such setting of its own.", subject));
  co_return Answer(shown);
}

}  // namespace

void add_schema_setting_routes(Routes& routes) {
  for (const std::string_view path : {"/config", "/config/{}", "/mode", "/mode/{}"}) {
    add_registry_route(routes, "GET", path, Effect::kReads, "defaultToGlobal", show_registry_settings);
    add_registry_route(routes, "PUT", path, Effect::kChanges, "force", put_registry_settings);
    add_registry_route(routes, "DELETE", path, Effect::kChanges, "", delete_registry_settings);
  }
}

}  // namespace kontiki::gateway

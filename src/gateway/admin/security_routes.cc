// Users and access rules.
#include "gateway/admin/handlers.h"
#include "gateway/admin/survey.h"
#include "kafka_client/access.h"
#include "metadata/security/acl_advice.h"
#include "metadata/security/acl_words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace kontiki::gateway {
namespace {

using Rule = kafka_client::AccessRule;

Task<Answer> show_users(Call& call) {
  const auto listing = kafka_client::list_users(*call.client);
  const auto stored = co_await listing;
  const ClusterSurvey survey = co_await survey_cluster(call);
  json::array users;
  for (const auto& user : stored) {
    const auto names = kafka_client::mechanisms_of(user);
    users.push_back(
        json::object{{"name", user.user}, {"mechanisms", json::array(names.begin(), names.end())}});
  }
  co_return Answer(json::object{{"users", std::move(users)}, {"rules_apply", survey.has_rules}});
}

// The exact name wins, because a user may really be called "User:bob".
Task<std::string> user_in_query(Call& call) {
  const std::string name = co_await call.required("name");
  const std::string bare = metadata::without_user_prefix(name);
  if (bare == name) co_return name;
  const ScramCredentials stored = co_await call.services.broker.credentials_of(name);
  co_return stored.empty() ? bare : name;
}

Task<Answer> set_password(Call& call) {
  const std::string name = co_await user_in_query(call);
  const json::value body = co_await call.json_body("password must_exist");
  std::string error;
  const JsonFields fields(body, error);
  const std::string_view password = fields.text("password");
  if (password.empty()) fields.reject("password", "a text that is not empty");
  const bool must_exist = fields.flag("must_exist");
  co_await check_body(error);
  if (fields.has("must_exist")) {
    const ScramCredentials stored = co_await call.services.broker.credentials_of(name);
    if (must_exist && stored.empty()) co_await refuse(Code::kNotFound, "The user does not exist.");
    if (!must_exist && !stored.empty())
      co_await refuse(Code::kConflict, "The user exists already. Set its password, or choose another name.");
  }
  co_await kafka_client::store_password(*call.client, name, password);
  co_return Answer(json::object());
}

Task<Answer> remove_user(Call& call) {
  const std::string name = co_await user_in_query(call);
  const auto listing = kafka_client::list_users(*call.client, name);
  const auto known = co_await listing;
  const auto& user = *co_await only_entry(known);
  co_await check(user.error_code, "delete the user", user.error_message);
  co_await kafka_client::delete_user(*call.client, user);
  co_return Answer(json::object());
}

// ---- rules ----------------------------------------------------------------------------------------------

json::object rule_json(const Rule& rule) {
  return {{"user", metadata::without_user_prefix(rule.principal)},
          {"host", rule.host},
          {"operation", metadata::acl_operation_name(rule.operation)},
          {"resource", metadata::acl_resource_name(rule.resource_type)},
          {"name", rule.resource_name},
          {"is_prefix", rule.resource_pattern_type == metadata::kAclPrefixed},
          {"allow", rule.permission_type == metadata::kAclAllow}};
}

// A new rule must be able to have an effect: people take for locked what such a rule leaves open.
Task<Rule> rule_in_body(Call& call, bool is_new) {
  const json::value body = co_await call.json_body("user host operation resource name is_prefix allow");
  std::string error;
  const JsonFields fields(body, error);
  const auto operation = metadata::acl_operation_named(fields.text("operation"));
  const auto resource = metadata::acl_resource_named(fields.text("resource"));
  const std::string written_host(fields.has("host") ? fields.text("host") : metadata::kAnyName);
  const auto host = is_new ? metadata::acl_host(written_host) : written_host;
  const std::string user(fields.text("user"));
  const std::string principal = metadata::principal_of(is_new ? metadata::without_user_prefix(user) : user);
  std::string name(resource == metadata::AclResource::kCluster && is_new ? metadata::kClusterName
                                                                         : fields.text("name"));
  const bool has_star = is_new && metadata::strip_prefix_star(name);
  const bool is_prefix = fields.flag("is_prefix") || has_star;
  const bool allows = fields.flag("allow");
  if (!fields.has("allow")) fields.reject("allow", "true or false");
  if (!operation)
    fields.reject("operation", fmt::format("one of {}", fmt::join(metadata::acl_operation_names(), ", ")));
  if (!resource) fields.reject("resource", "topic, group, cluster or transactional-id");
  if (!host) fields.reject("host", "* or one IP address, or a range such as 10.1.0.0/16");
  if (is_new && name.contains('*') && (is_prefix || name != metadata::kAnyName))
    fields.reject("name", "*, a name, or the beginning of names with one * at its end");
  co_await check_body(error);
  if (is_new && !metadata::applies(*operation, *resource))
    co_await refuse(
        Code::kBadRequest,
        "No request needs this operation on this kind of resource, so the rule would have no effect.");
  const Rule rule{static_cast<std::int8_t>(*resource),
                  name,
                  is_prefix ? metadata::kAclPrefixed : metadata::kAclLiteral,
                  principal,
                  *host,
                  static_cast<std::int8_t>(*operation),
                  allows ? metadata::kAclAllow : metadata::kAclDeny};
  call.change = json_text(rule_json(rule));
  co_return rule;
}

// A broker without --acls has no rules that apply, which /api/users says.
Task<Answer> show_rules(Call& call) {
  const kafka_client::AccessRules listed = co_await kafka_client::list_rules(*call.client);
  json::array rules;
  for (const Rule& rule : listed.rules) rules.push_back(rule_json(rule));
  co_return Answer(json::object{{"rules", std::move(rules)}});
}

Task<Answer> add_rule(Call& call) {
  const Rule rule = co_await rule_in_body(call, true);
  const std::vector<Rule> rules{rule};
  co_await kafka_client::create_rules(*call.client, rules);
  co_return Answer(rule_json(rule));
}

// False: the cluster has no such rule.
Task<bool> delete_rule(Client& client, const Rule& rule) {
  std::vector<kafka_client::RuleFilter> filters;
  filters.push_back({rule.resource_type, rule.resource_name, rule.resource_pattern_type, rule.principal,
                     rule.host, rule.operation, rule.permission_type});
  const auto deleted = co_await kafka_client::delete_rules(client, filters);
  co_return !deleted.empty();
}

// The exact name wins here too: an older broker stored a rule for "User:bob" under that name.
Task<Answer> remove_rule(Call& call) {
  Rule rule = co_await rule_in_body(call, false);
  bool is_deleted = co_await delete_rule(*call.client, rule);
  const std::string user = metadata::without_user_prefix(rule.principal);
  if (!is_deleted && metadata::without_user_prefix(user) != user) {
    rule.principal = user;
    is_deleted = co_await delete_rule(*call.client, rule);
  }
  if (!is_deleted && metadata::strip_prefix_star(rule.resource_name)) {
    rule.resource_pattern_type = metadata::kAclPrefixed;
    is_deleted = co_await delete_rule(*call.client, rule);
  }
  if (!is_deleted) co_await refuse(Code::kNotFound, "The cluster has no such rule.");
  co_return Answer(rule_json(rule));
}

Task<Answer> show_rights(Call& call) {
  const auto asking =
      survey_rights(call, call.parameter("topic").value_or(""), call.parameter("group").value_or(""));
  const std::vector<std::string> allowed = co_await asking;
  const bool has_any = co_await survey_any_right(call);
  json::object shown{{"may", json::array(allowed.begin(), allowed.end())}, {"grant", nullptr}};
  if (!has_any) shown["grant"] = metadata::reader_grant(call.client->identity().user);
  co_return Answer(shown);
}

}  // namespace

void add_security_routes(Routes& routes) {
  routes.add({"GET", "/api/users", Effect::kReads, "", show_users});
  routes.add({"PUT", "/api/user", Effect::kChanges, "name", set_password});
  routes.add({"DELETE", "/api/user", Effect::kChanges, "name", remove_user});
  routes.add({"GET", "/api/rights", Effect::kReads, "topic group", show_rights});
  routes.add({"GET", "/api/rules", Effect::kReads, "", show_rules});
  routes.add({"POST", "/api/rules", Effect::kChanges, "", add_rule});
  routes.add({"POST", "/api/rules/delete", Effect::kChanges, "", remove_rule});
}

}  // namespace kontiki::gateway

#include "kafka_client/access.h"

#include "kafka/messages/alter_user_scram_credentials.h"
#include "kafka/messages/describe_acls.h"
#include "metadata/security/acl_words.h"
#include "sasl/scram.h"

#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr Wait kAccessChange(30'000);  // as long as a broker tries to get a majority to agree

Task<> alter_user(Client& client, const kafka::AlterUserScramCredentialsRequest& request) {
  const auto response = co_await client.ask_any(request, kAccessChange);
  const auto& result = *co_await only_entry(response.results);
  co_await check(result.error_code, "change the user", result.error_message);
}

}  // namespace

Task<std::vector<ScramUser>> list_users(Client& client, std::optional<std::string> name) {
  kafka::DescribeUserScramCredentialsRequest request;
  if (name) request.users->push_back({*name});
  if (!name) request.users.reset();
  auto response = co_await client.ask_any(request);
  co_await check(response.error_code, "list the users", response.error_message);
  co_return std::move(response.results);
}

std::vector<std::string> mechanisms_of(const ScramUser& user) {
  std::vector<std::string> names;
  for (const auto& one : user.credential_infos)
    names.emplace_back(static_cast<ScramMechanism>(one.mechanism) == ScramMechanism::kSha512
                           ? "SCRAM-SHA-512"
                           : "SCRAM-SHA-256");
  return names;
}

Task<> store_password(Client& client, const std::string& user, std::string_view password) {
  kafka::AlterUserScramCredentialsRequest request;
  for (const auto mechanism : {ScramMechanism::kSha256, ScramMechanism::kSha512}) {
    const std::string salt = sasl::random_salt();
    request.upsertions.push_back(
        {user, static_cast<std::int8_t>(mechanism), sasl::kScramIterationsMin, Slice::copy_of(salt),
         Slice::copy_of(sasl::salted_password(mechanism, password, salt, sasl::kScramIterationsMin))});
  }
  co_await alter_user(client, request);
}

Task<> delete_user(Client& client, const ScramUser& user) {
  kafka::AlterUserScramCredentialsRequest request;
  for (const auto& one : user.credential_infos) request.deletions.push_back({user.user, one.mechanism});
  co_await alter_user(client, request);
}

Task<AccessRules> list_rules(Client& client) {
  constexpr std::int8_t kAny = metadata::kAclAny;
  const kafka::DescribeAclsRequest request{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  const auto response = co_await client.ask_any(request);
  AccessRules all;
  if (response.error_code == kafka::ErrorCode::kSecurityDisabled)
    all.why_off = response.error_message.value_or("the brokers do not check access rules");
  else
    co_await check(response.error_code, "list the rules", response.error_message);
  // Kontiki also lists the rules that it stores but does not check, and then says why.
  if (!response.resources.empty()) all.why_off = response.error_message.value_or("");
  for (const auto& resource : response.resources)
    for (const auto& one : resource.acls)
      all.rules.push_back({resource.resource_type, resource.resource_name, resource.pattern_type,
                           one.principal, one.host, one.operation, one.permission_type});
  co_return all;
}

Task<> create_rules(Client& client, const std::vector<AccessRule>& rules) {
  const kafka::CreateAclsRequest request{rules};
  const auto response = co_await client.ask_any(request, kAccessChange);
  for (const auto& one : response.results) co_await check(one.error_code, "add the rule", one.error_message);
}

Task<std::vector<AccessRule>> delete_rules(Client& client, const std::vector<RuleFilter>& filters) {
  const kafka::DeleteAclsRequest request{filters};
  const auto response = co_await client.ask_any(request, kAccessChange);
  std::vector<AccessRule> deleted;
  for (const auto& result : response.filter_results) {
    co_await check(result.error_code, "delete the rule", result.error_message);
    for (const auto& one : result.matching_acls) {
      co_await check(one.error_code, "delete the rule", one.error_message);
      deleted.push_back({one.resource_type, one.resource_name, one.pattern_type, one.principal, one.host,
                         one.operation, one.permission_type});
    }
  }
  co_return deleted;
}

}  // namespace kontiki::kafka_client

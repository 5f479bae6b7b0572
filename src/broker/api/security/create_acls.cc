// CreateAcls (API key 30): adds access rules. Any broker takes it. All valid rules are added together, or
// none of them.

#include "broker/admin/acl_filter.h"
#include "broker/api/handlers.h"
#include "broker/api/unsupported.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

namespace kontiki::broker {
namespace {
constexpr std::int64_t kCreateAclsTimeoutUs = 30'000'000;  // the request does not say

// The users of the --users file may do everything: who denies them something would take it for done.
bool denies_in_vain(const metadata::Acl& acl, const BrokerOptions& options) {
  return !acl.allows && options.users && acl.principal.starts_with(metadata::kUserPrefix) &&
         options.users->contains(acl.principal.substr(metadata::kUserPrefix.size()));
}

}  // namespace

void handle(const RequestContext& context, kafka::CreateAclsRequest request,
            Respond<kafka::CreateAclsResponse> respond) {
  kafka::CreateAclsResponse response;
  if (!context.shard.options().keeps_acls()) {
    response.results.assign(request.creations.size(), {kafka::ErrorCode::kSecurityDisabled, kNoAuthorizer});
    return respond(response);
  }
  metadata::ChangeAcls command;
  for (const auto& creation : request.creations) {
    const auto acl = acl_of(creation);
    auto& result = response.results.emplace_back();
    if (acl && denies_in_vain(*acl, context.shard.options())) {
      result = {
          kafka::ErrorCode::kInvalidRequest,
          fmt::format("{} is in the --users file of this broker, so no rule can deny it anything; remove it "
                      "from that file first",
                      acl->principal)};
    } else if (acl) {
      command.add.push_back(*acl);
    } else {
      result = {acl.error().code, acl.error().message};
    }
  }
  if (command.add.empty()) return respond(response);
  context.shard.submit(
      std::move(command), kCreateAclsTimeoutUs,
      [response = std::move(response), respond = std::move(respond)](const SubmitResult& result) mutable {
        const AdminError error = explain(result, ClusterLimit::kAcls);
        for (auto& one : response.results)
          if (one.error_code == kafka::ErrorCode::kNone && error.code != kafka::ErrorCode::kNone)
            one = {error.code, error.message};
        respond(response);
      });
}

}  // namespace kontiki::broker

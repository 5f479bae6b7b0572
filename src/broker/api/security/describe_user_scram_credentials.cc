// DescribeUserScramCredentials (API key 50): which credentials the users of the cluster have. Those that a
// broker was told of at its start are not among them.

#include "kafka/messages/describe_user_scram_credentials.h"

#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <map>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::DescribeUserScramCredentialsRequest request,
            Respond<kafka::DescribeUserScramCredentialsResponse> respond) {
  using kafka::ErrorCode;
  kafka::DescribeUserScramCredentialsResponse response;
  response.error_message.reset();
  const auto& users = context.shard.cluster().users();
  std::map<std::string, int> named;
  if (request.users)
    for (const auto& user : *request.users) ++named[user.name];
  if (named.empty())
    for (const auto& [name, credentials] : users) named[name] = 1;
  for (const auto& [name, times] : named) {
    auto& result = response.results.emplace_back();
    result.user = name;
    const auto known = users.find(name);
    if (times == 1 && known != users.end()) {
      for (const auto& [mechanism, credential] : known->second)
        result.credential_infos.push_back({static_cast<std::int8_t>(mechanism), credential.iterations});
      continue;
    }
    result.error_code = times > 1 ? ErrorCode::kDuplicateResource : ErrorCode::kResourceNotFound;
    result.error_message = times > 1 ? fmt::format("The request names the user \"{}\" twice.", name)
                                     : fmt::format("The user \"{}\" has no credentials.", name);
    context.shard.count_error(result.error_code);
  }
  respond(response);
}

}  // namespace kontiki::broker

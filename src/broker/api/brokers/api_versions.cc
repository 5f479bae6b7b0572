// ApiVersions (API key 18): what this broker serves. A version that is not known is answered before it gets
// here: see Connection.

#include "broker/api/brokers/api_versions.h"

#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <string_view>

namespace kontiki::broker {
namespace {

struct Feature {
  const char* name;
  std::int16_t version;
};
constexpr Feature kFeatures[] = {
    {"share.version", 2}, {"group.version", 1}, {kafka::kOwnApisFeature, 1}, {"transaction.version", 2}};

bool is_alphanumeric(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// [a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?
bool is_software_word(std::string_view text) {
  if (text.empty() || !is_alphanumeric(text.front()) || !is_alphanumeric(text.back())) return false;
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return is_alphanumeric(c) || c == '-' || c == '.'; });
}

}  // namespace

kafka::ApiVersionsResponse api_versions(const kafka::ApiVersionsRequest& request, std::int16_t version,
                                        std::uint32_t level) {
  kafka::ApiVersionsResponse response;
  const bool named = version >= 3;
  if (named && !(is_software_word(request.client_software_name) &&
                 is_software_word(request.client_software_version))) {
    response.error_code = kafka::ErrorCode::kInvalidRequest;
    return response;
  }
  for (const Feature& feature : kFeatures) {
    response.supported_features.push_back({feature.name, 1, feature.version});
    response.finalized_features.push_back({feature.name, feature.version, feature.version});
  }
  response.finalized_features_epoch = level;
  for (const kafka::ApiInfo& api : kafka::apis())
    if (!api.is_own())
      response.api_keys.push_back(
          {static_cast<std::int16_t>(api.key), api.advertised.min, api.advertised.max});
  return response;
}

void handle(const RequestContext& context, kafka::ApiVersionsRequest request,
            Respond<kafka::ApiVersionsResponse> respond) {
  const auto response = api_versions(request, context.version(), context.shard.cluster().level());
  context.shard.count_error(response.error_code);
  respond(response);
}

}  // namespace kontiki::broker

// DescribeClientQuotas (API key 48): the quotas that match a filter.

#include "kafka/messages/describe_client_quotas.h"

#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

#include <algorithm>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int8_t kMatchExact = 0;
constexpr std::int8_t kMatchAny = 2;

const char* problem_of(const kafka::DescribeClientQuotasRequest& request) {
  std::set<std::string> seen;
  for (const auto& component : request.components) {
    if (component.entity_type.empty()) return "A component of the filter has no entity type.";
    if (!seen.insert(component.entity_type).second) return "The filter names an entity type more than once.";
    if (component.match_type < kMatchExact || component.match_type > kMatchAny)
      return "The match type of a component is not known.";
    if (component.match_type == kMatchExact && !component.match)
      return "A component that matches exactly has nothing to match.";
    if (component.match_type != kMatchExact && component.match)
      return "A component that matches the default or anything must not name anything.";
  }
  return nullptr;
}

bool passes_filter(const kafka::DescribeClientQuotasRequest& request,
                   const std::vector<kafka::DescribeClientQuotasResponse::Entity>& parts) {
  if (request.strict && parts.size() != request.components.size()) return false;
  return std::ranges::all_of(request.components, [&](const auto& component) {
    return std::ranges::any_of(parts, [&](const auto& part) {
      return part.entity_type == component.entity_type &&
             (component.match_type == kMatchAny || part.entity_name == component.match);
    });
  });
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeClientQuotasRequest request,
            Respond<kafka::DescribeClientQuotasResponse> respond) {
  kafka::DescribeClientQuotasResponse response;
  response.error_message.reset();
  if (const char* problem = problem_of(request)) {
    response.error_code = kafka::ErrorCode::kInvalidRequest;
    response.error_message = problem;
    response.entries.reset();
    context.shard.count_error(response.error_code);
    return respond(response);
  }
  auto& entries = response.entries.emplace();
  for (const auto& [entity, values] : context.shard.cluster().quotas()) {
    kafka::DescribeClientQuotasResponse::Entry entry;
    metadata::write_parts(entity, entry.entity);
    if (!passes_filter(request, entry.entity)) continue;
    for (const metadata::QuotaKind kind : metadata::kQuotaKinds)
      if (const auto& value = values[kind])
        entry.values.push_back({std::string(metadata::kQuotaKeys[kind]), *value});
    entries.push_back(std::move(entry));
  }
  respond(response);
}

}  // namespace kontiki::broker

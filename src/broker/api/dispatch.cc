#include "broker/api/dispatch.h"

#include "broker/api/handlers.h"
#include "broker/api/quotas/within_quota.h"
#include "broker/api/topic_ids.h"
#include "broker/shard/shard_context.h"
#include "kafka/all_messages.h"

#include <algorithm>

namespace kontiki::broker {
namespace {

template <class Request>
Result<void, std::string> serve(const RequestContext& context, const Slice& body, Reply reply) {
  auto request = kafka::decode<Request>(body, context.version());
  if (!request) return unexpected(std::string(kafka::to_string(request.error())));
  name_topics(context.shard.cluster(), *request);
  Respond<typename kafka::MessageOf<Request>::Response> respond{std::move(reply), context.header};
  if (context.caller != nullptr) {
    auto permitted = permit(context.caller, *request);
    respond.end_unless_answered(permitted.end);
    if (permitted.refusal) {
      permitted.end.empty() ? respond(*permitted.refusal) : respond.none();
      return {};
    }
    if (permitted.amend) respond.amend(std::move(permitted.amend));
  }
  if (context.throttle != nullptr && !keep_within_quota(context, *request, respond)) return {};
  handle(context, std::move(*request), std::move(respond));
  return {};
}

struct Row {
  kafka::ApiKey key;
  Serve serve;
};

constexpr Row kRows[] = {
#define KONTIKI_BROKER_ROW(key, name, ...) {kafka::ApiKey::k##name, &serve<kafka::name##Request>},
    KONTIKI_KAFKA_APIS(KONTIKI_BROKER_ROW)
#undef KONTIKI_BROKER_ROW
};

}  // namespace

Serve find_handler(kafka::ApiKey key) {
  for (const Row& row : kRows)
    if (row.key == key) return row.serve;
  return nullptr;
}

}  // namespace kontiki::broker

#include "broker/api/dispatch.h"

#include "broker/api/serve_request.h"

namespace kontiki::broker {
namespace {

struct Row {
  kafka::ApiKey key;
  Serve serve;
};

constexpr Row kRows[] = {
#define KONTIKI_BROKER_ROW(key, name, ...) {kafka::ApiKey::k##name, &serve_request<kafka::name##Request>},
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

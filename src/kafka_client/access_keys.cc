#include "kafka_client/access_keys.h"

#include "kafka_client/taking/jobs.h"
#include "metadata/levels.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <cctype>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int32_t kKeyChangeMs = 30'000;  // a broker tries so long to get a majority to agree

Task<kafka::AccessKeysResponse> ask_about_keys(Client& client, const kafka::AccessKeysRequest& request,
                                               std::string_view action) {
  // An older broker would close the connection.
  const bool is_offered = co_await client.is_kontiki();
  if (!is_offered)
    co_await check(kafka::ErrorCode::kUnsupportedVersion, action,
                   metadata::level_refusal("access keys need", metadata::kLevelOfQueues));
  const Wait wait{request.action == kafka::AccessKeysRequest::kList ? 0 : kKeyChangeMs};
  kafka::AccessKeysResponse response = co_await client.ask_any(request, wait);
  const std::optional<std::string> reason = response.error_message;
  co_await check(response.error_code, action, reason);
  co_return response;
}

}  // namespace

Task<std::vector<kafka::AccessKeysResponse::Key>> list_access_keys(Client& client, const std::string& user) {
  const kafka::AccessKeysRequest request{.action = kafka::AccessKeysRequest::kList, .user = user};
  kafka::AccessKeysResponse response = co_await ask_about_keys(client, request, "list the keys");
  co_return std::move(response.keys);
}

// Letters and digits need no escape in a URL, where Celery takes its key.
Task<NewAccessKey> add_access_key(Client& client, const std::string& user) {
  NewAccessKey key{"KONTIKI" + sasl::to_hex(sasl::random_bytes(8)), sasl::to_hex(sasl::random_bytes(20))};
  for (char& c : key.id) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  const kafka::AccessKeysRequest request{kafka::AccessKeysRequest::kAdd, user, key.id, key.secret};
  const std::string action = fmt::format("add a key for the user '{}'", user);
  co_await ask_about_keys(client, request, action);
  co_return key;
}

Task<> delete_access_key(Client& client, const std::string& id) {
  const kafka::AccessKeysRequest request{.action = kafka::AccessKeysRequest::kDelete, .id = id};
  co_await ask_about_keys(client, request, "delete the key");
}

}  // namespace kontiki::kafka_client

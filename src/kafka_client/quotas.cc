#include "kafka_client/quotas.h"

#include "kafka/messages/alter_client_quotas.h"
#include "kafka/messages/describe_client_quotas.h"
#include "metadata/command.h"

#include <cmath>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr Wait kQuotaChange{30'000};  // a broker tries so long to get a majority to agree

// Boost.JSON would write 1000 as 1E3.
boost::json::value quota_json(const std::optional<double>& value) {
  if (!value) return nullptr;
  if (*value == std::floor(*value) && *value < 0x1p63) return static_cast<std::int64_t>(*value);
  return *value;
}

}  // namespace

Task<ListedQuotas> list_quotas(Client& client) {
  const kafka::DescribeClientQuotasRequest request;
  const auto response = co_await client.ask_any(request);
  co_await check(response.error_code, "list the quotas", response.error_message);
  ListedQuotas listed;
  if (!response.entries) co_return listed;
  for (const auto& entry : *response.entries) {
    const auto entity = metadata::entity_of_parts(entry.entity);
    for (const auto& value : entry.values) {
      const auto kind = metadata::quota_kind_named(value.key);
      if (entity && kind)
        listed.quotas[*entity][*kind] = value.value;
      else
        ++listed.others;
    }
  }
  co_return listed;
}

Task<> change_quotas(Client& client, const metadata::Quotas& changes) {
  kafka::AlterClientQuotasRequest request;
  for (const auto& change : changes) {
    auto& entry = request.entries.emplace_back();
    metadata::write_parts(change.first, entry.entity);
    for (const metadata::QuotaKind kind : metadata::kQuotaKinds)
      if (const std::optional<double>& value = change.second[kind])
        entry.ops.push_back(
            {std::string(metadata::kQuotaKeys[kind]), *value, *value == metadata::SetQuotas::kRemove});
  }
  const auto response = co_await client.ask_any(request, kQuotaChange);
  for (const auto& entry : response.entries)
    co_await check(entry.error_code, "change the quota", entry.error_message);
}

boost::json::array quotas_json(const metadata::Quotas& quotas) {
  boost::json::array all;
  for (const auto& [entity, values] : quotas) {
    boost::json::object shown{{"user", nullptr}, {"client_id", nullptr}};
    if (entity.user) shown["user"] = *entity.user;
    if (entity.client_id) shown["client_id"] = *entity.client_id;
    for (const metadata::QuotaKind kind : metadata::kQuotaKinds)
      shown[metadata::kQuotaKeys[kind]] = quota_json(values[kind]);
    all.push_back(std::move(shown));
  }
  return all;
}

metadata::Quotas quotas_in(const boost::json::array& all, std::string& error) {
  metadata::Quotas quotas;
  for (const boost::json::value& one : all) {
    const records::JsonFields fields(one, error);
    metadata::QuotaEntity entity;
    if (fields.has("user")) entity.user = fields.text("user");
    if (fields.has("client_id")) entity.client_id = fields.text("client_id");
    for (const metadata::QuotaKind kind : metadata::kQuotaKinds) {
      const std::string_view key = metadata::kQuotaKeys[kind];
      if (!fields.has(key)) continue;
      const double value = fields.field(key).is_number() ? fields.field(key).to_number<double>() : 0;
      if (!metadata::is_quota_value(kind, value)) fields.reject(key, "a number above 0");
      quotas[entity][kind] = value;
    }
  }
  return quotas;
}

}  // namespace kontiki::kafka_client

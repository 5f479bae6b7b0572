// Quotas: the limits of users and client ids on each broker, and Kafka's precedence among them. Values; the Cluster owns
// those that apply. See docs/design/paths.md.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

inline constexpr std::size_t kQuotasMax = 20'000;                // entities
inline constexpr std::string_view kAnonymousUser = "ANONYMOUS";  // the user of a client without a login

// Never renumber.
enum QuotaKind : std::uint8_t {
  kProducerBytes = 0,  // a second
  kConsumerBytes = 1,  // a second
  kRequestTime = 2,    // in percent of one thread
};
inline constexpr std::array kQuotaKinds = {kProducerBytes, kConsumerBytes, kRequestTime};
// Kafka's names, by QuotaKind.
inline constexpr std::array<std::string_view, kQuotaKinds.size()> kQuotaKeys = {
    "producer_byte_rate", "consumer_byte_rate", "request_percentage"};
std::optional<QuotaKind> quota_kind_named(std::string_view key);
// A value is finite and above 0, and a number of bytes is whole.
bool is_quota_value(QuotaKind kind, double value);

using QuotaValues = std::array<std::optional<double>, kQuotaKinds.size()>;  // by QuotaKind

// The clients to which a quota applies.
struct QuotaEntity {
  // None: the quota does not look at this part. Empty: Kafka's default, which gives each name a budget of its own.
  using Name = std::optional<std::string>;
  static constexpr std::string_view kUserType = "user";
  static constexpr std::string_view kClientType = "client-id";

  Name user = {};
  Name client_id = {};

  bool is_valid() const;  // it has a part, and no name is too long
  friend auto operator<=>(const QuotaEntity&, const QuotaEntity&) = default;
};

using Quotas = std::map<QuotaEntity, QuotaValues>;

// The quota of this kind that applies to a client; null if none does.
const Quotas::value_type* find_quota(const Quotas& quotas, QuotaKind kind, const std::string& user,
                                     const std::string& client_id);

// The entity as Kafka's messages write it. A Part has entity_type and entity_name.
template <class Part>
void write_parts(const QuotaEntity& entity, std::vector<Part>& parts) {
  const auto add = [&parts](std::string_view type, const QuotaEntity::Name& name) {
    if (name) parts.push_back({std::string(type), name->empty() ? std::nullopt : name});
  };
  add(QuotaEntity::kUserType, entity.user);
  add(QuotaEntity::kClientType, entity.client_id);
}

// None if a part has another type, a type twice, or an empty name.
template <class Part>
std::optional<QuotaEntity> entity_of_parts(const std::vector<Part>& parts) {
  QuotaEntity entity;
  for (const Part& part : parts) {
    const bool is_user = part.entity_type == QuotaEntity::kUserType;
    QuotaEntity::Name& name = is_user ? entity.user : entity.client_id;
    if ((!is_user && part.entity_type != QuotaEntity::kClientType) || name || part.entity_name == "")
      return std::nullopt;
    name = part.entity_name.value_or("");
  }
  return entity;
}

}  // namespace kontiki::metadata

#include "metadata/security/quotas.h"

#include "base/limits.h"

#include <algorithm>
#include <cmath>

namespace kontiki::metadata {

std::optional<QuotaKind> quota_kind_named(std::string_view key) {
  for (const QuotaKind kind : kQuotaKinds)
    if (kQuotaKeys[kind] == key) return kind;
  return std::nullopt;
}

bool is_quota_value(QuotaKind kind, double value) {
  constexpr double kLargest = 0x1p63;  // Java's Long.MAX_VALUE, as a double
  return value > 0 && value <= kLargest && (kind == kRequestTime || value == std::floor(value));
}

bool QuotaEntity::is_valid() const {
  const auto fits = [](const Name& name) { return !name || name->size() <= limits::kMetadataTextBytesMax; };
  return (user || client_id) && fits(user) && fits(client_id);
}

// The user counts before the client id. In each part a name goes before the default, and the default before no name.
const Quotas::value_type* find_quota(const Quotas& quotas, QuotaKind kind, const std::string& user,
                                     const std::string& client_id) {
  using Names = std::array<QuotaEntity::Name, 3>;
  const Names users = {user, std::string(), std::nullopt};
  const Names client_ids = {client_id, std::string(), std::nullopt};
  for (const QuotaEntity::Name& of_user : users)
    for (const QuotaEntity::Name& of_client : client_ids) {
      const auto found = quotas.find({of_user, of_client});
      if (found != quotas.end() && found->second[kind]) return &*found;
    }
  return nullptr;
}

}  // namespace kontiki::metadata

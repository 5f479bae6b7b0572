#include "metadata/security/quota_table.h"

#include "metadata/fields.h"
#include "metadata/replay_levels.h"

#include <algorithm>
#include <utility>

namespace kontiki::metadata {
namespace {

QuotaValues values_after(const Quotas& quotas, const QuotaEntity& entity, const QuotaValues& change) {
  const auto known = quotas.find(entity);
  QuotaValues values = known == quotas.end() ? QuotaValues() : known->second;
  for (const QuotaKind kind : kQuotaKinds)
    if (change[kind]) values[kind] = change[kind] == SetQuotas::kRemove ? std::nullopt : change[kind];
  return values;
}

bool is_sound_quota(const QuotaEntity& entity, const QuotaValues& values) {
  return entity.is_valid() && std::ranges::all_of(kQuotaKinds, [&](QuotaKind kind) {
           return !values[kind] || is_quota_value(kind, *values[kind]);
         });
}

}  // namespace

Error QuotaTable::check(const SetQuotas& command, std::uint32_t level) const {
  if (level < kLevelOfQuotas) return Error::kInvalidRequest;
  std::size_t count = quotas_.size();
  for (const auto& [entity, change] : command.changes) {
    const QuotaValues values = values_after(quotas_, entity, change);
    if (!is_sound_quota(entity, values)) return Error::kInvalidRequest;
    if (values != QuotaValues()) ++count;
    count -= quotas_.count(entity);
  }
  return count <= kQuotasMax ? Error::kNone : Error::kLimit;
}

void QuotaTable::execute(const SetQuotas& command, ApplyResult&) {
  for (const auto& [entity, change] : command.changes) {
    const QuotaValues values = values_after(quotas_, entity, change);
    if (values == QuotaValues())
      quotas_.erase(entity);
    else
      quotas_[entity] = values;
  }
}

bool QuotaTable::read(ByteReader& in) {
  if (!read_fields(in, MetadataFields{}, quotas_)) return false;
  return std::ranges::all_of(quotas_, [](const auto& one) {
    return one.second != QuotaValues() && is_sound_quota(one.first, one.second);
  });
}

}  // namespace kontiki::metadata

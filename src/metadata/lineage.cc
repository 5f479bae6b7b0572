#include "metadata/lineage.h"

#include "base/crc32c.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

namespace kontiki::metadata {
namespace {

constexpr std::size_t kRecoveriesAt = 7;  // the bytes before it never change
constexpr std::size_t kLineageSumAt = 12;

Uuid with_lineage_sum(Uuid id) {
  std::uint32_t sum = crc32c(std::as_bytes(std::span(id.bytes).first(kLineageSumAt)));
  for (std::size_t i = kLineageSumAt; i < id.bytes.size(); ++i, sum >>= 8)
    id.bytes[i] = static_cast<std::uint8_t>(sum);
  return id;
}

// Operators choose Kafka's ids by hand, so equal beginnings alone prove nothing.
int recoveries_of(const Uuid& id) {
  return id == with_lineage_sum(id) ? id.bytes[kRecoveriesAt] : 0;
}

}  // namespace

Uuid recovered_cluster_id(const Uuid& former, const Uuid& plan) {
  if (former.is_zero()) return plan;
  Uuid id = plan;
  std::copy_n(former.bytes.begin(), kRecoveriesAt, id.bytes.begin());
  id.bytes[kRecoveriesAt] = static_cast<std::uint8_t>(recoveries_of(former) + 1);
  return with_lineage_sum(id);
}

bool is_recovered_from(std::string_view id, std::string_view former) {
  const auto later = Uuid::parse(id);
  const auto earlier = Uuid::parse(former);
  return later && earlier && recoveries_of(*later) > recoveries_of(*earlier) &&
         std::equal(later->bytes.begin(), later->bytes.begin() + kRecoveriesAt, earlier->bytes.begin());
}

}  // namespace kontiki::metadata

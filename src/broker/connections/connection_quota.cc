#include "broker/connections/connection_quota.h"

#include "base/check.h"

namespace kontiki::broker {

bool ConnectionQuota::enter(const std::string& host) {
  if (total_ >= total_max_) return false;
  const auto known = by_host_.find(host);
  if (known != by_host_.end() && known->second >= per_host_max_) return false;
  ++by_host_[host];
  ++total_;
  return true;
}

void ConnectionQuota::leave(const std::string& host) {
  const auto known = by_host_.find(host);
  CHECK(known != by_host_.end(), "only who came in leaves");
  if (--known->second == 0) by_host_.erase(known);
  --total_;
}

}  // namespace kontiki::broker

#include "broker/cluster/access_guard.h"

#include "base/check.h"
#include "broker/cluster/cluster_node.h"
#include "metadata/settings/notes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kRememberTimeoutUs = 5'000'000;
constexpr std::int64_t kRememberAgainUs = 100'000;
// The stored values say when the broker got the setting.
constexpr std::string_view kSinceFounding = "founding";
constexpr std::string_view kSinceLater = "later";

struct Protection {
  std::string_view flag;
  bool is_on = false;

  std::string stored_name() const { return fmt::format("{}access.{}", metadata::kNotePrefix, flag); }
};

std::array<Protection, 3> protections_of(const BrokerOptions& options) {
  return {{{"users", options.users.has_value()},
           {"acls", options.acls},
           {"tls-client-ca", options.access.requires_certificates}}};
}

// The brokers that have stored one protection.
struct ProtectedBrokers {
  std::size_t count = 0;
  bool has_self = false;
  bool has_founder = false;
  bool is_majority = false;
};

ProtectedBrokers brokers_with(const Protection& protection, const ShardContext& first) {
  const metadata::Cluster& cluster = first.cluster();
  const std::string name = protection.stored_name();
  ProtectedBrokers found;
  std::size_t all = 0;
  for (const auto& [id, node] : cluster.nodes()) {
    if (id != first.self() && cluster.is_gone(id)) continue;
    ++all;
    const metadata::Configs& stored = cluster.configs_of_broker(id);
    const auto since = stored.find(name);
    if (since == stored.end()) continue;
    ++found.count;
    found.has_self |= id == first.self();
    found.has_founder |= since->second == kSinceFounding;
  }
  found.is_majority = 2 * found.count > all;
  return found;
}

void end_if_weaker(const ShardContext& first, const auto& is_required) {
  if (first.options().access.accepts_weaker) return;
  std::vector<std::string_view> lacking;
  for (const Protection& protection : protections_of(first.options()))
    if (!protection.is_on && is_required(brokers_with(protection, first))) lacking.push_back(protection.flag);
  if (lacking.empty()) return;
  fatal(
      Reason::kUsage,
      fmt::format("The cluster runs with --{}, and this broker does not. It would give the cluster's data to "
                  "clients without that check. Start it with the cluster's settings. To turn the check off, "
                  "restart each broker with --accept-weaker-access true.",
                  fmt::join(lacking, " and --")));
}

}  // namespace

bool AccessGuard::must_check_first() const {
  const BrokerOptions& options = broker_.options();
  const multiraft::SharedRoster& roster = broker_.node().admission().roster();
  const bool is_member = roster != nullptr && roster->lists(options.node_id, broker_.node().incarnation());
  return !is_checked_ && !is_member && broker_.joins() && !options.access.accepts_weaker &&
         !std::ranges::all_of(protections_of(options), &Protection::is_on);
}

// One stronger broker does not bind the older ones. They may have to restart while logins are turned on.
void AccessGuard::check() {
  const ShardContext& first = broker_.shard(0);
  const bool is_new = first.cluster().node(first.self()) == nullptr;
  end_if_weaker(first, [is_new](const ProtectedBrokers& found) {
    return found.has_self || found.has_founder || found.is_majority || (is_new && found.count > 0);
  });
  is_checked_ = true;
}

void AccessGuard::registered() {
  is_registered_ = true;
  is_founder_ = broker_.shard(0).cluster().cluster_id().is_zero();
  check();
}

void AccessGuard::follow_founders() const {
  if (!is_registered_) return;
  end_if_weaker(broker_.shard(0), [](const ProtectedBrokers& found) { return found.has_founder; });
}

bool AccessGuard::remember(env::Task again) {
  ShardContext& first = broker_.shard(0);
  const metadata::Configs& stored = first.cluster().configs_of_broker(first.self());
  metadata::SetBrokerConfigs change{.node = first.self(), .set = {}, .remove = {}};
  for (const Protection& protection : protections_of(first.options())) {
    const std::string name = protection.stored_name();
    if (protection.is_on && !stored.contains(name))
      change.set[name] = is_founder_ ? kSinceFounding : kSinceLater;
    if (!protection.is_on && stored.contains(name)) change.remove.push_back(name);
  }
  if (change.set.empty() && change.remove.empty()) return true;
  if (std::exchange(is_storing_, true)) return false;
  first.submit(std::move(change), kRememberTimeoutUs,
               [this, &first, again = std::move(again)](const SubmitResult&) mutable {
                 is_storing_ = false;
                 if (!first.is_stopped()) first.deadlines().after(kRememberAgainUs, std::move(again));
               });
  return false;
}

}  // namespace kontiki::broker

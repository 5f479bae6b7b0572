#include "broker/cluster/health/shared_settings.h"

#include "base/crc32c.h"
#include "base/printable.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/health/finding_traits.h"
#include "broker/cluster/health/status_board.h"
#include "broker/shard/live_settings.h"
#include "metadata/recovery.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

// Live settings that begin like this may fit each machine. All other live settings are shared.
constexpr auto kSettingsOfOneMachine = std::to_array<std::string_view>(
    {"connections.", "follower.replication.", "keep.recovered.", "leader.replication.", "log.level",
     "max.connections", "metrics.", "move.", "scrub."});

using BrokersByValue = std::map<std::string_view, std::vector<std::int32_t>>;

const std::string* told_value(const StatusReport& report, std::string_view name) {
  const auto at = std::ranges::find(report.settings, name, &SharedSetting::name);
  return at == report.settings.end() ? nullptr : &at->value;
}

// A broker that is gone or abandoned will never tell its settings, or apply them.
bool has_no_say(const metadata::Cluster& cluster, NodeId id) {
  return cluster.is_gone(id) || metadata::is_abandoned(cluster, id);
}

// A silent broker counts with its last report.
BrokersByValue brokers_by_value(ShardContext& first, std::string_view name) {
  BrokersByValue all;
  for (const auto& [id, report] : first.broker().status_board().reports())
    if (const std::string* value = told_value(report, name);
        value != nullptr && !has_no_say(first.cluster(), id))
      all[*value].push_back(id.value);
  return all;
}

// These brokers have not told their settings since this one started.
std::size_t count_of_untold(ShardContext& first) {
  const metadata::Cluster& cluster = first.cluster();
  const auto& reports = first.broker().status_board().reports();
  std::size_t untold = 0;
  for (const auto& [id, node] : cluster.nodes()) {
    if (id == first.self() || has_no_say(cluster, id)) continue;
    if (const auto report = reports.find(id); report == reports.end() || report->second.settings.empty())
      ++untold;
  }
  return untold;
}

// It is empty if more brokers have this value than any other one.
std::string difference_from_others(ShardContext& first, const SharedSetting& own) {
  BrokersByValue others = brokers_by_value(first, own.name);
  const std::size_t alike = others[own.value].size();
  others.erase(own.value);
  const auto most = std::ranges::max_element(others, {}, [](const auto& one) { return one.second.size(); });
  if (most == others.end() || most->second.size() < alike) return {};
  return fmt::format("{} is {}, but {} on broker{} {}", own.name, printable(own.value),
                     printable(most->first), most->second.size() == 1 ? "" : "s",
                     fmt::join(most->second, ", "));
}

// Brokers compare only the names that both tell. So a new version may add names.
std::vector<SharedSetting> shared_settings_of(const BrokerOptions& options) {
  std::vector<SharedSetting> all;
  all.reserve(options.shared_flags.size() + live_settings().size());
  for (const auto& [name, value] : options.shared_flags) all.push_back({name, value});
  for (const LiveSetting& setting : live_settings()) {
    const std::string_view name = setting.config.name;
    if (std::ranges::none_of(kSettingsOfOneMachine,
                             [&](std::string_view one) { return name.starts_with(one); }))
      all.push_back({std::string(name), setting.text(options)});
  }
  return all;
}

// It is never 0.
std::uint32_t checksum_of(const std::vector<SharedSetting>& settings) {
  std::string text;
  for (const SharedSetting& one : settings) text.append(one.name).append("=").append(one.value).append("\n");
  return std::max(crc32c(as_bytes(text)), std::uint32_t{1});
}

}  // namespace

void serve(ShardContext& at, SettingsStatusCall call, CallDone<SettingsStatusCall> done) {
  std::vector<SharedSetting> settings = shared_settings_of(at.options());
  const std::uint32_t checksum = checksum_of(settings);
  if (checksum == call.known_checksum) settings.clear();
  BrokerStatus status = at.broker().status_board().own_status();
  std::vector<FindingTraits> traits = traits_to_tell(status.findings, at.cluster().level());
  done(SettingsStatusCall::Answer{std::move(status), checksum, std::move(settings), std::move(traits)});
}

bool may_be_outvoted(ShardContext& first, std::string_view name) {
  const auto own = first.options().shared_flags.find(std::string(name));
  const metadata::Cluster& cluster = first.cluster();
  if (own == first.options().shared_flags.end()) return false;
  std::size_t brokers = 0;
  for (const auto& [id, node] : cluster.nodes())
    if (!has_no_say(cluster, id)) ++brokers;
  std::size_t most = 0;
  for (const auto& [value, ids] : brokers_by_value(first, name))
    if (value != own->second) most = std::max(most, ids.size());
  return 2 * (most + count_of_untold(first)) > brokers;
}

NodeId maker_of_backups(ShardContext& first) {
  const StatusBoard& board = first.broker().status_board();
  const NodeId leader = first.broker().controller().leader();
  const auto of_leader = board.reports().find(leader);
  const std::string* place =
      of_leader == board.reports().end() ? nullptr : told_value(of_leader->second, kSharedBackupPlace);
  if (place == nullptr || *place != kSharedNone) return leader;
  for (const auto& [id, report] : board.reports()) {
    place = told_value(report, kSharedBackupPlace);
    if (place != nullptr && *place != kSharedNone && board.fresh_report(id) != nullptr) return id;
  }
  return leader;
}

std::optional<std::int32_t> largest_shared_number(ShardContext& first, std::string_view name) {
  if (count_of_untold(first) != 0) return std::nullopt;
  std::int32_t largest = 0;
  for (const auto& [value, ids] : brokers_by_value(first, name))
    if (std::int32_t number = 0;
        std::from_chars(value.data(), value.data() + value.size(), number).ec == std::errc())
      largest = std::max(largest, number);
  return largest;
}

void SettingsWatch::look(ShardContext& first) {
  const auto& reports = first.broker().status_board().reports();
  const auto own = reports.find(first.self());
  const auto differs = [&](const auto& one) {
    return one.second.settings_checksum != own->second.settings_checksum;
  };
  std::string found;
  if (own != reports.end() && std::ranges::any_of(reports, differs))
    for (const SharedSetting& setting : own->second.settings)
      if (const std::string one = difference_from_others(first, setting); !one.empty())
        found.append(found.empty() ? "" : "; ").append(one);
  const bool has_lasted = found == std::exchange(last_found_, found);
  if (found.empty()) return first.findings().clear(FindingKind::kDifferentSettings, first.self());
  if (!has_lasted) return;
  first.findings().raise(
      {FindingKind::kDifferentSettings,
       first.self(),
       {},
       fmt::format("broker {} has other settings than the cluster: {}", first.self().value, found),
       std::string(
           "Give all brokers the same values. This is expected while you change them broker by broker.") +
           (may_be_outvoted(first, kSharedEndpoint)
                ? " Meanwhile this broker uploads a tiered partition only if its bucket has the newest object."
                : "")});
}

}  // namespace kontiki::broker

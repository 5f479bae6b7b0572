#include "commands/backup/backup_list.h"

#include "commands/backup/restore_plan.h"
#include "commands/terminal/times.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <ranges>
#include <utility>

namespace kontiki::commands {
namespace {

// As in "20261122T183000Z".
constexpr std::size_t kNameTimeBytes = 16;
constexpr std::size_t kNameRandomBytes = 8;

// Kafka allows any text as the id of a cluster.
std::string cluster_id_in_name(std::string id) {
  constexpr std::size_t kBytesMax = 64;
  std::erase_if(
      id, [](char c) { return std::isalnum(static_cast<unsigned char>(c)) == 0 && c != '-' && c != '_'; });
  return id.empty() ? "unknown" : id.substr(0, kBytesMax);
}

std::optional<ListedBackup> backup_named(const std::string& name) {
  if (name.size() < kNameTimeBytes + kNameRandomBytes + 3 || !bucket::is_plain_name(name))
    return std::nullopt;
  const std::size_t id_end = name.size() - kNameRandomBytes - 1;
  if (name[kNameTimeBytes] != '-' || name[id_end] != '-' ||
      name.find_first_not_of("0123456789abcdef", id_end + 1) != std::string::npos)
    return std::nullopt;
  const auto begun_ms = parse_time(fmt::format("{}-{}-{}:{}:{}", name.substr(0, 4), name.substr(4, 2),
                                               name.substr(6, 5), name.substr(11, 2), name.substr(13, 3)));
  if (!begun_ms) return std::nullopt;
  return ListedBackup{name, *begun_ms, name.substr(kNameTimeBytes + 1, id_end - kNameTimeBytes - 1)};
}

FillStage fill_stage_of_topic(const SavedTopic& topic) {
  if (has_loading_settings(topic.settings)) return FillStage::kLoading;
  return has_restore_mark(topic.settings) ? FillStage::kMarked : FillStage::kFilled;
}

Outcome<void> read_listed_state(BackupStore& store, ListedBackup& backup) {
  const std::string file = backup.name + "/" + kManifestFile;
  const auto text = store.get(file);
  if (!text && text.error().code == ExitCode::kNotFound) return {};
  if (!text && text.error().code == ExitCode::kUnreachable) return unexpected(text.error());
  backup.state = ListedBackup::State::kUnreadable;
  // A backup that is archived, or whose key of encryption is gone, must not hide the others.
  if (!text) {
    backup.refusal = text.error().message;
    return {};
  }
  const auto manifest = parse_manifest(*text, store.address_of(file));
  if (!manifest) return {};
  backup.state = manifest->lacks.empty() ? ListedBackup::State::kWhole : ListedBackup::State::kIncomplete;
  backup.is_scheduled = manifest->is_scheduled;
  backup.topics = manifest->topics.size();
  backup.messages = manifest->messages();
  backup.stage = fill_stage_of(manifest->topics);
  for (const SavedTopic& topic : manifest->topics)
    if (fill_stage_of_topic(topic) != FillStage::kFilled) backup.in_restore.push_back(topic.name);
  return {};
}

}  // namespace

FillStage fill_stage_of(const std::vector<SavedTopic>& topics) {
  FillStage stage = topics.empty() ? FillStage::kEmpty : FillStage::kFilled;
  for (const SavedTopic& topic : topics) stage = std::min(stage, fill_stage_of_topic(topic));
  return stage;
}

std::string_view name_of(ListedBackup::State state) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"unfinished", "unreadable", "incomplete", "whole"});
  return kNames.at(std::to_underlying(state));
}

std::string new_backup_name(const std::string& cluster_id, std::int64_t now_ms) {
  std::string time = time_text(now_ms);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return fmt::format("{}Z-{}-{}", time.substr(0, kNameTimeBytes - 1), cluster_id_in_name(cluster_id),
                     sasl::to_hex(sasl::random_bytes(kNameRandomBytes / 2)));
}

Outcome<std::vector<ListedBackup>> list_backups(BackupStore& store, const std::string& cluster_id) {
  auto names = store.folders();
  if (!names) return unexpected(names.error());
  std::ranges::sort(*names);
  std::vector<ListedBackup> listed;
  for (const std::string& name : *names) {
    auto backup = backup_named(name);
    if (!backup || (!cluster_id.empty() && backup->cluster_id != cluster_id_in_name(cluster_id))) continue;
    if (const auto read = read_listed_state(store, *backup); !read) return unexpected(read.error());
    listed.push_back(std::move(*backup));
  }
  return listed;
}

std::vector<ListedBackup> own_backups(std::vector<ListedBackup> listed, std::int64_t now_ms) {
  constexpr std::int64_t kClockLeadMs = 5 * 60'000;
  std::erase_if(listed, [&](const ListedBackup& one) {
    return one.begun_ms > now_ms + kClockLeadMs ||
           (one.state != ListedBackup::State::kUnfinished && !one.is_scheduled);
  });
  return listed;
}

std::vector<std::string> outdated_backups(const std::vector<ListedBackup>& own, const std::string& made,
                                          std::int32_t keep, std::int64_t now_ms) {
  using enum ListedBackup::State;
  constexpr std::int64_t kUnfinishedMs = 7 * 86'400'000;
  std::vector<std::string> names;
  const auto newest = std::ranges::find(own, made, &ListedBackup::name);
  if (newest == own.end() || newest->state == kUnfinished) return names;
  // The new backup stays, even if a clock has put others behind it.
  std::int32_t whole = newest->state == kWhole ? 1 : 0;
  std::int32_t incomplete = 1 - whole;
  for (const ListedBackup& one : std::views::reverse(own)) {
    if (one.name == made || (newest->state != kWhole && one.state != kIncomplete)) continue;
    const bool is_outdated = one.state == kWhole        ? ++whole > keep
                             : one.state == kIncomplete ? ++incomplete > 1
                                                        : now_ms - one.begun_ms > kUnfinishedMs;
    if (is_outdated) names.push_back(one.name);
  }
  return names;
}

}  // namespace kontiki::commands

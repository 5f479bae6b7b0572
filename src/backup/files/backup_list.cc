#include "backup/files/backup_list.h"

#include "backup/files/shared.h"
#include "bucket/bucket.h"
#include "metadata/settings/unfinished_restore.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <optional>
#include <ranges>
#include <utility>

namespace kontiki::backup {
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
  const std::string id = name.substr(kNameTimeBytes + 1, id_end - kNameTimeBytes - 1);
  const std::size_t dot = id.find('.');
  ListedBackup backup{name, *begun_ms, id};
  if (dot != std::string::npos &&
      std::from_chars(id.data() + dot + 1, id.data() + id.size(), backup.era).ptr == id.data() + id.size())
    backup.cluster_id.resize(dot);
  return backup;
}

FillStage fill_stage_of_topic(const SavedTopic& topic) {
  if (metadata::has_loading_settings(topic.settings)) return FillStage::kLoading;
  return metadata::has_restore_mark(topic.settings) ? FillStage::kMarked : FillStage::kFilled;
}

// It is empty if `files` has all parts of the manifest.
std::string first_lost_part(const std::string& folder, const Manifest& manifest,
                            std::vector<std::string> files) {
  std::ranges::sort(files);
  for (const auto& [file, count] : manifest.parts.value_or(PartCounts()))
    for (std::int64_t number = 0; number < count; ++number)
      if (std::string part = folder + "/" + part_name(file, number); !std::ranges::binary_search(files, part))
        return part;
  return {};
}

// Returns whether the backup exists. A bucket with versions goes on listing a folder whose objects are deleted.
Outcome<bool> read_listed_state(BackupStore& store, ListedBackup& backup) {
  const std::string file = backup.name + "/" + kManifestFile;
  // A backup that is archived, or whose key of encryption is gone, must not hide the others.
  const auto unreadable = [&backup](const Failure& failure) -> Outcome<bool> {
    if (failure.code == ExitCode::kUnreachable || failure.code == ExitCode::kNotFound)
      return unexpected(failure);
    backup.state = ListedBackup::State::kUnreadable;
    backup.trouble = failure.message;
    return true;
  };
  const auto text = store.get(file);
  if (!text && !bucket::lacks_object(text.error())) return unreadable(text.error());
  const auto files = store.files(backup.name);
  if (!files) return unreadable(files.error());
  if (!text) return !files->empty();
  const auto manifest = parse_manifest(*text, store.address_of(file));
  if (!manifest) {
    backup.state = ListedBackup::State::kUnreadable;
    return true;
  }
  backup.state = manifest->lacks.empty() ? ListedBackup::State::kWhole : ListedBackup::State::kIncomplete;
  if (const std::string lost = first_lost_part(backup.name, *manifest, *files); !lost.empty()) {
    // A rotation may be deleting the backup just now. It takes the manifest first.
    if (const auto again = store.get(file); !again && bucket::lacks_object(again.error())) return false;
    backup.state = ListedBackup::State::kDamaged;
    backup.trouble = fmt::format(
        "a backup has lost its part {}; put it back or delete that backup, and let no lifecycle rule expire objects",
        store.address_of(lost));
  }
  backup.is_scheduled = manifest->is_scheduled;
  backup.topics = manifest->topics.size();
  backup.messages = manifest->messages();
  backup.stage = fill_stage_of(manifest->topics);
  for (const SavedTopic& topic : manifest->topics)
    if (fill_stage_of_topic(topic) != FillStage::kFilled) backup.in_restore.push_back(topic.name);
  return true;
}

}  // namespace

FillStage fill_stage_of(const std::vector<SavedTopic>& topics) {
  FillStage stage = topics.empty() ? FillStage::kEmpty : FillStage::kFilled;
  for (const SavedTopic& topic : topics) stage = std::min(stage, fill_stage_of_topic(topic));
  return stage;
}

std::string_view name_of(ListedBackup::State state) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"unfinished", "unreadable", "damaged", "incomplete", "whole"});
  return kNames.at(std::to_underlying(state));
}

std::string new_backup_name(const std::string& cluster_id, std::int64_t now_ms, std::uint64_t era) {
  std::string time = time_text(now_ms);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return fmt::format("{}Z-{}{}-{}", time.substr(0, kNameTimeBytes - 1), cluster_id_in_name(cluster_id),
                     era == 0 ? "" : fmt::format(".{}", era),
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
    const auto exists = read_listed_state(store, *backup);
    if (!exists) return unexpected(exists.error());
    if (*exists) listed.push_back(std::move(*backup));
  }
  return listed;
}

std::vector<ListedBackup> own_backups(std::vector<ListedBackup> listed, std::uint64_t era,
                                      std::int64_t since_ms, std::int64_t now_ms) {
  constexpr std::int64_t kClockLeadMs = 5 * 60'000;
  // The number of an era rises by one with about a million producers.
  constexpr std::uint64_t kEraDriftMax = 16;
  std::erase_if(listed, [&](const ListedBackup& one) {
    return one.era > era || era - one.era > kEraDriftMax || one.begun_ms < since_ms ||
           one.begun_ms > now_ms + kClockLeadMs ||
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
  if (newest == own.end() || newest->state < kIncomplete) return names;
  // The new backup stays, even if a clock has put others behind it.
  std::int32_t whole = newest->state == kWhole ? 1 : 0;
  std::int32_t incomplete = 1 - whole;
  for (const ListedBackup& one : std::views::reverse(own)) {
    if (one.name == made || (newest->state != kWhole && one.state != kIncomplete)) continue;
    const bool is_outdated = one.state == kWhole        ? ++whole > keep
                             : one.state == kIncomplete ? ++incomplete > 1
                             : one.state == kDamaged    ? whole >= keep
                                                        : now_ms - one.begun_ms > kUnfinishedMs;
    if (is_outdated) names.push_back(one.name);
  }
  return names;
}

}  // namespace kontiki::backup

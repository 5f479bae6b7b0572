// The backups below one place, each in a folder TIME-CLUSTER_ID[.ERA]-RANDOM. The functions that take a store block.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/backup_store.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::backup {

// A new cluster passes these stages in their order while a restore fills it. restore_plan.h explains the two in the middle.
enum class FillStage : std::uint8_t { kEmpty, kLoading, kMarked, kFilled };
FillStage fill_stage_of(const std::vector<SavedTopic>& topics);

struct ListedBackup {
  // The manifest of an unreadable backup is damaged, refused, or of a newer version. A damaged backup has lost a part.
  enum class State : std::uint8_t { kUnfinished, kUnreadable, kDamaged, kIncomplete, kWhole };

  std::string name = {};
  std::int64_t begun_ms = 0;
  std::string cluster_id = {};
  // This is BackupRole::era, or 0 if the brokers have not made the backup.
  std::uint64_t era = 0;
  State state = State::kUnfinished;
  // Only a manifest tells these three.
  bool is_scheduled = false;
  std::size_t topics = 0;
  std::size_t messages = 0;
  // It says why the place has not given the manifest, or which part is lost.
  std::string trouble = {};
  FillStage stage = FillStage::kFilled;
  // A restore had not finished these topics.
  std::vector<std::string> in_restore = {};
};
std::string_view name_of(ListedBackup::State state);

std::string new_backup_name(const std::string& cluster_id, std::int64_t now_ms, std::uint64_t era = 0);
// The oldest comes first. An empty `cluster_id` lists those of all clusters. Folders with other names, or without a
// file, are left out.
Outcome<std::vector<ListedBackup>> list_backups(BackupStore& store, const std::string& cluster_id);

// Of one cluster's backups, those that its brokers count and may delete. That leaves out a backup that a user has made, one that
// cannot be read, one of another era, one that began before `since_ms`, and one that a wrong clock has dated in the future.
std::vector<ListedBackup> own_backups(std::vector<ListedBackup> listed, std::uint64_t era,
                                      std::int64_t since_ms, std::int64_t now_ms);
// The names of those to delete after the backup `made`. An incomplete one replaces only older incomplete ones.
std::vector<std::string> outdated_backups(const std::vector<ListedBackup>& own, const std::string& made,
                                          std::int32_t keep, std::int64_t now_ms);

}  // namespace kontiki::backup

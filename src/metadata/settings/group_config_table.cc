#include "metadata/settings/group_config_table.h"

#include "base/limits.h"
#include "metadata/fields.h"

#include <algorithm>
#include <utility>

namespace kontiki::metadata {

const Configs& GroupConfigTable::of(std::string_view group) const {
  static const Configs kNone;
  const auto it = configs_.find(group);
  return it == configs_.end() ? kNone : it->second;
}

bool GroupConfigTable::has_room_for(const std::string& group) const {
  return configs_.contains(group) || !deleted_.empty() || configs_.size() < limits::kGroupsWithConfigsMax;
}

void GroupConfigTable::set(const SetGroupConfigs& command, LinkIndex& links) {
  Configs configs = changed(of(command.group), command);
  links.change_group(command.group, of(command.group), configs);
  if (configs.empty() || !command.set.empty()) deleted_.erase(command.group);
  if (configs.empty())
    configs_.erase(command.group);
  else
    configs_[command.group] = std::move(configs);
  if (configs_.size() <= limits::kGroupsWithConfigsMax || deleted_.empty()) return;
  const auto oldest = std::ranges::min_element(deleted_, {}, [](const auto& group) { return group.second; });
  links.change_group(oldest->first, of(oldest->first), {});
  configs_.erase(oldest->first);
  deleted_.erase(oldest);
}

void GroupConfigTable::note_deletion(const std::string& group, Index index) {
  if (configs_.contains(group)) deleted_[group] = index;
}

bool GroupConfigTable::read(ByteReader& in, LinkIndex& links) {
  if (!read_fields(in, MetadataFields{}, configs_)) return false;
  for (const auto& [name, configs] : configs_) links.change_group(name, {}, configs);
  return std::ranges::none_of(configs_, [](const auto& group) { return group.second.empty(); });
}

bool GroupConfigTable::read_deleted(ByteReader& in) {
  const auto has_configs = [this](const auto& group) { return configs_.contains(group.first); };
  return read_fields(in, MetadataFields{}, deleted_) && std::ranges::all_of(deleted_, has_configs);
}

}  // namespace kontiki::metadata

// GroupConfigTable: the settings of share groups. Those of a deleted group stay until another group needs their room.
// A value; part of the Cluster.
#pragma once

#include "base/bytes_io.h"
#include "metadata/command.h"
#include "metadata/link_index.h"

#include <map>
#include <string>
#include <string_view>

namespace kontiki::metadata {

class GroupConfigTable {
 public:
  const std::map<std::string, Configs, std::less<>>& all() const { return configs_; }
  const Configs& of(std::string_view group) const;
  const std::map<std::string, Index, std::less<>>& deleted() const { return deleted_; }
  bool has_room_for(const std::string& group) const;

  // It keeps `links` in step with the settings, as read() does.
  void set(const SetGroupConfigs& command, LinkIndex& links);
  // `index` is that of the entry that deletes the group.
  void note_deletion(const std::string& group, Index index);
  void note_use(const std::string& group) { deleted_.erase(group); }

  // The two parts stand apart in a snapshot.
  bool read(ByteReader& in, LinkIndex& links);
  bool read_deleted(ByteReader& in);
  friend bool operator==(const GroupConfigTable&, const GroupConfigTable&) = default;

 private:
  // Invariant: none is empty. Bounded by limits::kGroupsWithConfigsMax.
  std::map<std::string, Configs, std::less<>> configs_;
  // It has the index of each deletion. Invariant: each has settings.
  std::map<std::string, Index, std::less<>> deleted_;
};

}  // namespace kontiki::metadata

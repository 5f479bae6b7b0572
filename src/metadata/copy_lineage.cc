// Cluster: the ids that a copy had in earlier clusters. Its offsets are the same there, so their dead letters still point to it.
#include "metadata/cluster.h"
#include "metadata/fields.h"
#include "metadata/mirrors.h"
#include "metadata/replay_levels.h"

#include <utility>

namespace kontiki::metadata {

std::vector<TopicId> Copy::lineage() const {
  std::vector<TopicId> ids = earlier_ids;
  if (!source_id.is_zero()) ids.insert(ids.begin(), source_id);
  if (ids.size() > NoteLineage::kIdsMax) ids.pop_back();
  return ids;
}

Error Cluster::check_command(const NoteLineage& command) const {
  if (level_ < kLevelOfQueueState || command.earlier_ids.size() > NoteLineage::kIdsMax)
    return Error::kInvalidRequest;
  const Topic* found = topic(command.id);
  if (found == nullptr) return Error::kUnknownTopic;
  return found->is_copy() ? Error::kNone : Error::kPromoted;
}

void Cluster::execute(const NoteLineage& command, ApplyResult&) {
  topic_for_change(command.id).copy->earlier_ids = command.earlier_ids;
}

std::map<TopicId, std::vector<TopicId>> Cluster::lineages() const {
  std::map<TopicId, std::vector<TopicId>> all;
  for (const auto& [name, one] : topics_)
    if (one.copy && !one.copy->earlier_ids.empty()) all[one.id] = one.copy->earlier_ids;
  return all;
}

bool Cluster::read_lineages(ByteReader& in) {
  std::map<TopicId, std::vector<TopicId>> all;
  if (!read_fields(in, MetadataFields{}, all)) return false;
  for (auto& [id, ids] : all) {
    if (!names_.contains(id) || !topic(id)->copy || ids.empty() || ids.size() > NoteLineage::kIdsMax)
      return false;
    topic_for_change(id).copy->earlier_ids = std::move(ids);
  }
  return true;
}

}  // namespace kontiki::metadata

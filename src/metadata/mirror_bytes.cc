// The bytes of mirrors and copies in the snapshot. Format: docs/format/metadata-snapshot.md.
#include "metadata/cluster.h"
#include "metadata/fields.h"
#include "metadata/mirrors.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::metadata {
namespace {

using StoredCopies = std::vector<std::pair<TopicId, Copy>>;

bool was_copied(const std::pair<const std::string, Topic>& entry) {
  return entry.second.copy.has_value();
}

}  // namespace

bool Cluster::has_mirror_state() const {
  return !mirrors_.empty() || std::ranges::any_of(topics_, was_copied);
}

void Cluster::write_mirrors(ByteWriter& out) const {
  StoredCopies copies;
  for (const auto& [name, one] : topics_)
    if (one.copy) copies.emplace_back(one.id, *one.copy);
  write_fields(out, MetadataFields{}, mirrors_, copies);
}

bool Cluster::read_mirrors(ByteReader& in) {
  StoredCopies copies;
  if (!read_fields(in, MetadataFields{}, mirrors_, copies) || mirrors_.size() > kMirrorsMax) return false;
  std::set<Uuid> ids;
  for (const auto& [name, one] : mirrors_)
    if (!ids.insert(one.id).second) return false;
  for (auto& [id, copy] : copies) {
    if (!names_.contains(id) || topic(id)->copy) return false;
    if (!copy.is_promoted && !ids.contains(copy.mirror)) return false;
    topic_for_change(id).copy = std::move(copy);
  }
  return true;
}

bool Cluster::has_mirror_selections() const {
  const auto selects = [](const auto& one) {
    return !one.second.exclude.empty() || !one.second.only.empty();
  };
  const auto stops_partitions = [](const auto& one) {
    return was_copied(one) && !one.second.copy->stopped_partitions.empty();
  };
  return std::ranges::any_of(mirrors_, selects) || std::ranges::any_of(topics_, stops_partitions);
}

void Cluster::write_mirror_selections(ByteWriter& out) const {
  FieldWriter writer(out, MetadataFields{});
  for (const auto& [name, one] : mirrors_) writer(one.exclude, one.only);
  for (const auto& [name, one] : topics_)
    if (one.copy) writer(one.copy->stopped_partitions);
}

bool Cluster::read_mirror_selections(ByteReader& in) {
  FieldReader reader(in, MetadataFields{});
  for (auto& [name, one] : mirrors_) reader(one.exclude, one.only);
  for (auto& [name, one] : topics_)
    if (one.copy) reader(one.copy->stopped_partitions);
  return in.ok();
}

}  // namespace kontiki::metadata

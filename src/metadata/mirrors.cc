// Cluster: mirrors and their copies.
#include "metadata/mirrors.h"

#include "base/limits.h"
#include "metadata/cluster.h"
#include "metadata/lineage.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/replay_levels.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kontiki::metadata {
namespace {

using MirrorStep = ChangeMirror::Step;

bool fits_mirror(const std::optional<std::string>& text,
                 std::size_t bytes_max = limits::kMetadataTextBytesMax) {
  return !text || text->size() <= bytes_max;
}

Error check_source(const ChangeMirror& command, const std::string& known, const Cluster& cluster) {
  const bool has_team_moves = cluster.level() >= kLevelOfTeamMoves;
  const bool is_sound =
      fits_mirror(command.from) && command.from != "" && fits_mirror(command.topics) &&
      fits_mirror(command.secret, has_team_moves ? kMirrorSecretBytesMax : kEarlyMirrorSecretBytesMax) &&
      fits_mirror(command.exclude) && fits_mirror(command.source_cluster_id) &&
      command.bytes_per_second >= -1;
  if (!is_sound) return Error::kInvalidRequest;
  if (!command.source_cluster_id) return Error::kNone;
  const std::string& id = *command.source_cluster_id;
  const bool is_source = known.empty() || id == known || (has_team_moves && is_recovered_from(id, known));
  return is_source && id != cluster.cluster_id().text() ? Error::kNone : Error::kOtherSource;
}

void set_source(const ChangeMirror& command, Mirror& mirror) {
  mirror.from = command.from.value_or(mirror.from);
  mirror.topics = command.topics.value_or(mirror.topics);
  mirror.exclude = command.exclude.value_or(mirror.exclude);
  mirror.secret = command.secret.value_or(mirror.secret);
  mirror.source_cluster_id = command.source_cluster_id.value_or(mirror.source_cluster_id);
  if (command.bytes_per_second >= 0) mirror.bytes_per_second = command.bytes_per_second;
}

// The stop of a partition does not narrow that of its topic.
void set_stop(const ChangeCopy& command, Topic& topic) {
  Copy& copy = *topic.copy;
  const bool is_of_partition = command.stop_partition >= 0;
  if (is_of_partition && copy.has_ended()) return;
  if (is_of_partition) copy.stopped_partitions.insert(command.stop_partition);
  if (!is_of_partition || copy.stopped_partitions.size() == topic.partitions.size())
    copy.stopped_partitions.clear();
  copy.stop = *command.stop;
  copy.stop_reason = command.stop->empty() ? "" : command.stop_reason;
}

CreateTopic creation_of(const ChangeCopy& command) {
  return {command.name, command.id, command.set, command.added};
}

CreatePartitions growth_of(const ChangeCopy& command) {
  return {command.id, command.existing, command.added};
}

SetTopicConfigs settings_change_of(const ChangeCopy& command) {
  return {command.id, command.set, command.remove};
}

}  // namespace

std::string copy_refusal(std::string_view topic) {
  return fmt::format(
      "the topic '{}' is a mirror's copy, and is read-only until `kontiki mirror promote`, "
      "or until its `kontiki restore --bucket` has run to its end",
      topic);
}

const Mirror* Cluster::mirror(const Uuid& id) const {
  const auto at = std::ranges::find(mirrors_, id, [](const auto& one) { return one.second.id; });
  return at == mirrors_.end() ? nullptr : &at->second;
}

Error Cluster::check_command(const ChangeMirror& command) const {
  if (level_ < kLevelOfMirrors || command.id.is_zero() || !fits_mirror(command.refusal))
    return Error::kInvalidRequest;
  if (command.is_selective() && (level_ < kLevelOfTeamMoves || !fits_mirror(command.only)))
    return Error::kInvalidRequest;
  const auto at = mirrors_.find(command.name);
  const bool is_known = at != mirrors_.end() && at->second.id == command.id;
  if (command.step == MirrorStep::kCreate) {
    if (at != mirrors_.end()) return is_known ? Error::kNone : Error::kMirrorExists;
    if (!is_valid_topic_name(command.name) || !command.from || mirror(command.id) != nullptr)
      return Error::kInvalidRequest;
    return mirrors_.size() < kMirrorsMax ? check_source(command, "", *this) : Error::kLimit;
  }
  if (!is_known) return Error::kUnknownMirror;
  const Mirror& known = at->second;
  if (command.step == MirrorStep::kAlter)
    return known.phase == MirrorPhase::kPromoted ? Error::kPromoted
                                                 : check_source(command, known.source_cluster_id, *this);
  if (command.step == MirrorStep::kDelete) {
    const auto is_its_copy = [&](const auto& one) {
      return one.second.is_copy() && one.second.copy->mirror == known.id;
    };
    return std::ranges::any_of(topics_, is_its_copy) ? Error::kIsCopy : Error::kNone;
  }
  if (command.step == MirrorStep::kForcePromotion) return Error::kNone;
  if (known.phase == MirrorPhase::kPromoting && known.only != command.only) return Error::kNotAsExpected;
  if (command.step == MirrorStep::kPromote) return Error::kNone;
  // A puller that was replaced may answer an attempt that is over.
  const bool is_current = known.phase == MirrorPhase::kPromoting && known.attempt == command.attempt;
  return is_current ? Error::kNone : Error::kNotAsExpected;
}

void Cluster::execute(const ChangeMirror& command, ApplyResult& result) {
  tell_registry(command);
  const auto [at, is_new] = mirrors_.try_emplace(command.name);
  Mirror& changed_one = at->second;
  if (is_new) changed_one = {.id = command.id, .created_ms = command.now_ms};
  if (is_new || command.step == MirrorStep::kAlter) return set_source(command, changed_one);
  if (command.step == MirrorStep::kDelete) return void(mirrors_.erase(at));
  if (command.step == MirrorStep::kCreate || changed_one.phase == MirrorPhase::kPromoted) return;
  changed_one.refusal.clear();
  changed_one.only.clear();
  if (command.step == MirrorStep::kPromote) {
    changed_one.phase = MirrorPhase::kPromoting;
    changed_one.only = command.only;
    ++changed_one.attempt;
    return;
  }
  if (command.step == MirrorStep::kRefusePromotion) {
    changed_one.phase = MirrorPhase::kCopying;
    changed_one.refusal = command.refusal;
    return;
  }
  const bool is_whole = command.only.empty();
  if (!is_whole && command.step == MirrorStep::kForcePromotion &&
      changed_one.phase == MirrorPhase::kPromoting)
    changed_one.refusal = "A forced promotion of some topics has ended the attempt.";
  changed_one.phase = is_whole ? MirrorPhase::kPromoted : MirrorPhase::kCopying;
  if (is_whole) changed_one.secret.clear();
  const std::set<TopicId> chosen(command.promoted.begin(), command.promoted.end());
  for (auto& [name, one] : topics_) {
    if (!one.is_copy() || one.copy->mirror != command.id) continue;
    if (!is_whole && !chosen.contains(one.id)) continue;
    one.copy->is_promoted = true;
    one.copy->is_forced = command.step == MirrorStep::kForcePromotion && level_ >= kLevelOfSkippedNumbers;
    result.changes.emplace_back(ConfigChanged{one.id});
  }
}

Error Cluster::check_command(const ChangeCopy& command) const {
  const Mirror* owner = mirror(command.mirror);
  if (owner == nullptr) return Error::kUnknownMirror;
  if (owner->phase == MirrorPhase::kPromoted) return Error::kPromoted;
  if (!fits_mirror(command.stop) || !fits_mirror(command.stop_reason)) return Error::kInvalidRequest;
  if (command.stop_partition >= 0 &&
      (level_ < kLevelOfTeamMoves || command.creates() || command.stop.value_or("").empty()))
    return Error::kInvalidRequest;
  if (is_queue(command.set) && subscriptions_.size() >= limits::kGroupSubscriptionsMax) return Error::kLimit;
  if (command.creates())
    return is_internal_topic(command.name) ? Error::kInvalidName : check_command(creation_of(command));
  const Topic* found = topic(command.id);
  if (found == nullptr) return Error::kUnknownTopic;
  if (!found->is_copy() || found->copy->mirror != command.mirror) return Error::kTopicExists;
  if (command.stop_partition >= std::ssize(found->partitions)) return Error::kInvalidRequest;
  const Error error = command.added.empty() ? Error::kNone : check_growth(growth_of(command));
  return error != Error::kNone ? error : check_command(settings_change_of(command));
}

void Cluster::execute(const ChangeCopy& command, const PreparedEntry& entry, ApplyResult& result) {
  if (command.creates()) {
    execute(creation_of(command), entry, result);
    topic_for_change(command.id).copy = Copy{.mirror = command.mirror, .source_id = command.source_id};
  } else {
    if (!command.added.empty()) execute(growth_of(command), entry, result);
    execute(settings_change_of(command), result);
  }
  Topic& copied = topic_for_change(command.id);
  if (is_queue(command.set)) add_hold(copied.name, copied.id, GroupSubscription{}, result);
  if (!command.stop) return;
  set_stop(command, copied);
  result.changes.emplace_back(ConfigChanged{command.id});
}

}  // namespace kontiki::metadata

// The commands of mirrors and their copies, their bytes, and the sentence with which a copy refuses. Values.
// See docs/design/backup.md.
#pragma once

#include "metadata/types.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

inline constexpr std::size_t kMirrorsMax = 100;
inline constexpr std::size_t kMirrorSecretBytesMax = 512u
                                                     << 10;  // holds two bundles of a system's authorities
inline constexpr std::size_t kEarlyMirrorSecretBytesMax = 64u << 10;  // below kLevelOfTeamMoves

struct ChangeMirror {
  enum class Step : std::uint8_t {  // never renumber
    kCreate = 1,
    kAlter = 2,
    kDelete = 3,
    kPromote = 4,  // begins an attempt
    kForcePromotion = 5,
    kFinishPromotion = 6,
    kRefusePromotion = 7,
  };
  Step step = Step::kCreate;
  std::string name = {};
  Uuid id = {};
  // For kCreate and kAlter. None leaves the value as it is.
  std::optional<std::string> from = {};
  std::optional<std::string> topics = {};
  std::optional<std::string> secret = {};
  std::optional<std::string> source_cluster_id = {};
  std::int64_t bytes_per_second = -1;  // -1: as it is
  std::int64_t now_ms = 0;             // kCreate
  std::int64_t attempt = 0;            // that is finished or refused
  std::string refusal = {};
  std::optional<std::string> exclude = {};  // kCreate and kAlter
  // Not empty: the promotion is for the topics of this expression. Its last step names them in `promoted`.
  std::string only = {};
  std::vector<TopicId> promoted = {};
  std::optional<bool> copies_schemas = {};  // kCreate and kAlter

  bool is_selective() const { return exclude || !only.empty() || !promoted.empty() || copies_schemas; }
  friend bool operator==(const ChangeMirror&, const ChangeMirror&) = default;
};

// Creates a copy, or changes one that is not promoted.
struct ChangeCopy {
  Uuid mirror = {};
  TopicId id = {};
  std::string name = {};      // empty unless it creates the topic
  TopicId source_id = {};     // likewise
  std::int32_t existing = 0;  // as in CreatePartitions, if it adds some
  std::vector<Replicas> added = {};
  Configs set = {};
  std::vector<std::string> remove = {};
  std::optional<std::string> stop = {};  // none: as it is
  std::string stop_reason = {};
  std::int32_t stop_partition = -1;  // -1: all

  bool creates() const { return !name.empty(); }
  friend bool operator==(const ChangeCopy&, const ChangeCopy&) = default;
};

// Sets the earlier_ids of a copy.
struct NoteLineage {
  static constexpr std::size_t kIdsMax = 256;  // beyond, the oldest is forgotten
  TopicId id = {};
  std::vector<TopicId> earlier_ids = {};
  friend bool operator==(const NoteLineage&, const NoteLineage&) = default;
};

// For every write to a topic whose is_copy() holds. The error is POLICY_VIOLATION.
std::string copy_refusal(std::string_view topic);

}  // namespace kontiki::metadata

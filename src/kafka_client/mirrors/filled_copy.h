// A topic that a client fills with batches at their old offsets. It is the only copy of a mirror without a source, and refuses
// other writes until it is promoted. Each function may be repeated. Arguments outlive the Tasks.
#pragma once

#include "base/slice.h"
#include "kafka_client/settings.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::kafka_client {

struct WantedCopy {
  std::string topic;
  // It is the id of the topic that had the batches before.
  Uuid source_id;
  std::int32_t partitions = 0;
  SettingValues settings;
};

enum class CopyStage : std::uint8_t { kNone, kFilling, kPromoted };
// kNone also for a topic that was made in another way. A copy of another source fails with Code::kConflict. Requires the topic.
Task<CopyStage> stage_of_copy(Client& client, const WantedCopy& wanted);
// Creates the mirror and the copy, unless they exist, and returns the copy's id.
Task<Uuid> open_copy(Client& client, const WantedCopy& wanted);

struct CopiedPart {
  Uuid topic_id;
  TopicPartition at;
  // The log begins here.
  std::int64_t start = 0;
  // It is the copy's end as far as the caller knows.
  std::int64_t end = 0;
  // Batches below the copy's end are passed over, and offsets between batches become gaps.
  Slice batches = {};
};
// Returns the copy's end once the batches are committed. It waits for minutes, since full disks may empty by uploads.
Task<std::int64_t> append_to_copy(Client& client, const CopiedPart& part);

// Promotes the copy with a gap behind its records, waits until it takes writes, and deletes the mirror.
Task<> close_copy(Client& client, const WantedCopy& wanted);

}  // namespace kontiki::kafka_client

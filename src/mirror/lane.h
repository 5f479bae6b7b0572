// Lane: one partition of a copy that this broker leads, on its way from the source. Lanes are the lanes of one mirror.
// A lane is either loose, and waits to be routed, or on the Feed of its source's leader. It has no timer.
#pragma once

#include "mirror/work.h"
#include "model/offset_gaps.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::mirror {

struct Lane {
  // Set once.
  TopicPartition at = {};
  TopicId topic_id = {};
  TopicId source_id = {};

  // It rises when the lane comes loose or ends. A Feed then ignores what it has asked before.
  std::uint64_t turn = 0;
  bool has_ended = false;
  std::int64_t retry_us = 0;
  Setback setback = {};

  // The copy, by what is committed.
  std::int64_t start = -1;
  std::int64_t end = -1;
  std::int32_t epoch = -1;  // of the source's last batch
  std::int64_t next = -1;   // to fetch: the end, or what it will be after the write that is under way

  // The source.
  std::int32_t leader = -1;
  std::int32_t leader_epoch = -1;
  bool is_outside = false;  // this leader has answered OFFSET_OUT_OF_RANGE
  std::int64_t source_end = -1;
  OffsetGaps source_gaps = {};
  std::int64_t contact_us = -1;

  // The copy has all that the source had at `as_of_us`. That becomes `mark_us` when the end reaches `mark`.
  std::int64_t as_of_us = 0;
  std::int64_t mark = -1;
  std::int64_t mark_us = 0;
  bool has_had_records = false;
  std::int64_t deletions_stay_ms = -1;  // -1: the topic is not compacted
  bool may_lack_deletions = false;
  std::int64_t lost_offsets = 0;

  // The source may name any number.
  void note_source_end(std::int64_t high_watermark);
  // The source has answered, and `source_end` is true now.
  void note_contact(std::int64_t now_us);
  void note_end(std::int64_t new_end);
};
using LaneRef = std::shared_ptr<Lane>;

// A lane, as long as it has not come loose since.
struct LaneTurn {
  explicit LaneTurn(LaneRef its_lane) : lane(std::move(its_lane)), turn(lane->turn) {}
  bool is_valid() const { return lane->turn == turn; }

  LaneRef lane;
  std::uint64_t turn;
};

class Lanes {
 public:
  explicit Lanes(Work& work) : work_(work), loosened_(work.loop) {}

  // Makes a lane for each partition that this broker leads, and ends the others.
  void follow(const MirrorView& view);
  // Waits for loose lanes whose pause is over.
  Task<std::vector<LaneTurn>> take_due();

  // No effect unless `held` is valid.
  void loosen(const LaneTurn& held, const Trouble& trouble);
  void succeed(Lane& lane);
  // The first of the fetched records has this time. `has_holes` says that the source has removed some among or before
  // them. They must not be written if the lane then has `may_lack_deletions`.
  void note_records(Lane& lane, std::int64_t timestamp_ms, bool has_holes);
  void note_loss(Lane& lane, std::int64_t offsets);

  void report(TopicsProgress& into) const;

 private:
  Work& work_;
  std::int64_t created_ms_ = 0;  // of the mirror
  std::map<std::pair<TopicId, std::int32_t>, LaneRef> all_;
  std::vector<LaneRef> loose_;
  Signal loosened_;
};

}  // namespace kontiki::mirror

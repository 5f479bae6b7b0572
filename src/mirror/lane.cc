#include "mirror/lane.h"

#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::mirror {
namespace {

std::string subject_of(const Lane& lane) {
  return lane.setback.trouble.is_of_source() ? "records" : "the records of topic " + lane.at.topic;
}

}  // namespace

void Lane::note_source_end(std::int64_t high_watermark) {
  constexpr std::int64_t kLagMax = std::int64_t{1} << 40;  // the sum over all partitions must fit
  source_end = std::clamp<std::int64_t>(high_watermark, 0, end + kLagMax);
}

void Lane::note_contact(std::int64_t now_us) {
  contact_us = now_us;
  if (mark < 0 || source_end <= end) {
    mark = source_end;
    mark_us = now_us;
  }
  note_end(end);
}

void Lane::note_end(std::int64_t new_end) {
  end = new_end;
  if (mark < 0 || end < mark) return;
  as_of_us = mark_us;
  mark = -1;
}

void Lanes::follow(const MirrorView& view) {
  created_ms_ = view.mirror.created_ms;
  auto before = std::exchange(all_, {});
  for (const auto& [topic, copy] : view.copies) {
    if (copy.led.empty()) continue;
    const metadata::TopicSettings settings = metadata::topic_settings(copy.configs);
    for (const std::int32_t number : copy.led) {
      auto kept = before.extract({copy.id, number});
      LaneRef& lane = all_[{copy.id, number}];
      if (kept.empty()) {
        lane = std::make_shared<Lane>(Lane{.at = {topic, number},
                                           .topic_id = copy.id,
                                           .source_id = copy.copy.source_id,
                                           .as_of_us = work_.loop.now_us()});
        loose_.push_back(lane);
      } else {
        lane = std::move(kept.mapped());
      }
      lane->deletions_stay_ms = settings.is_compacted ? settings.delete_retention_ms : -1;
    }
  }
  for (const auto& [key, lane] : before) {
    ++lane->turn;
    lane->has_ended = true;
  }
  loosened_.notify();
}

Task<std::vector<LaneTurn>> Lanes::take_due() {
  constexpr std::int64_t kTogetherUs = 30 * kMillisecondUs;
  while (true) {
    std::vector<LaneTurn> due;
    std::int64_t next_us = INT64_MAX;
    const std::int64_t until_us = work_.loop.now_us() + kTogetherUs;
    std::erase_if(loose_, [&](const LaneRef& lane) {
      if (lane->has_ended) return true;
      if (lane->retry_us <= until_us)
        due.emplace_back(lane);
      else
        next_us = std::min(next_us, lane->retry_us);
      return lane->retry_us <= until_us;
    });
    if (!due.empty()) co_return due;
    co_await loosened_.wait_until(next_us);
  }
}

void Lanes::loosen(const LaneTurn& held, const Trouble& trouble) {
  if (!held.is_valid()) return;
  Lane& lane = *held.lane;
  const std::int64_t now_us = work_.loop.now_us();
  ++lane.turn;
  lane.setback.add(trouble, now_us);
  lane.retry_us = now_us + lane.setback.pause_us(now_us);
  if (lane.setback.is_shown) work_.journal.raise(subject_of(lane), trouble);
  loose_.push_back(held.lane);
  loosened_.notify();
}

void Lanes::succeed(Lane& lane) {
  if (lane.setback.since_us < 0) return;
  if (lane.setback.is_shown) {
    work_.journal.clear("records");
    work_.journal.clear("the records of topic " + lane.at.topic);
  }
  lane.setback = {};
}

void Lanes::note_records(Lane& lane, std::int64_t timestamp_ms, bool has_holes) {
  const std::int64_t now_us = work_.loop.now_us();
  const bool is_empty = lane.end == lane.start;
  if (is_empty && !lane.has_had_records) {
    lane.as_of_us = now_us;
  } else if (!lane.has_had_records && timestamp_ms > 0) {
    // An earlier leader has stopped here. Only the records say when that was.
    const std::int64_t age_ms = work_.loop.clock.wall_ms() - std::max(timestamp_ms, created_ms_);
    if (age_ms > 0) lane.as_of_us = std::min(lane.as_of_us, now_us - age_ms * kMillisecondUs);
  }
  lane.has_had_records = true;
  const std::int64_t behind_us = now_us - lane.as_of_us;
  if (has_holes && !is_empty && lane.deletions_stay_ms >= 0 && behind_us > Setback::kGraceUs &&
      behind_us / kMillisecondUs > lane.deletions_stay_ms)
    lane.may_lack_deletions = true;
}

void Lanes::note_loss(Lane& lane, std::int64_t offsets) {
  if (offsets <= 0) return;
  lane.lost_offsets += offsets;
  work_.journal.warn(fmt::format(
      "has lost {} offsets before {} in partition {} of topic {}: the source deleted them before they "
      "were copied.",
      offsets, lane.start, lane.at.partition, lane.at.topic));
}

void Lanes::report(TopicsProgress& into) const {
  const std::int64_t now_us = work_.loop.now_us();
  for (const auto& [key, lane] : all_) {
    auto& topic = into[lane->at.topic];
    if (lane->setback.is_shown && topic.state.empty()) {
      topic.state = lane->setback.trouble.state;
      topic.reason = lane->setback.trouble.reason;
    }
    topic.lost_offsets += lane->lost_offsets;
    topic.may_lack_deletions = topic.may_lack_deletions || lane->may_lack_deletions;
    if (lane->contact_us < 0) continue;
    const std::int64_t lag =
        lane->source_gaps.messages_in(Offset(lane->end), Offset(std::max(lane->source_end, lane->end)));
    if (lag > 0 || lane->setback.is_shown)
      topic.lag_ms = std::max(topic.lag_ms, (now_us - lane->as_of_us) / kMillisecondUs);
    ++topic.partitions;
    topic.lag += lag;
    topic.contact_ms = std::max(topic.contact_ms, (now_us - lane->contact_us) / kMillisecondUs);
  }
}

}  // namespace kontiki::mirror

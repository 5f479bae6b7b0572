#include "sim/mirroring/ledger.h"

#include "model/era.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kontiki::sim::mirroring {

using Fate = SentRecord::Fate;

void Ledger::unsafe(const Place& place, const std::string& what) {
  verdicts_.unsafe("mirror", fmt::format("the target's {}-{} {}", place.topic, place.partition, what));
}

void Ledger::note_served(const std::string& what) {
  if (!may_be_promoted) verdicts_.unsafe("mirror", "a copy has served " + what + " before its promotion");
}

void Ledger::note_shown(const Place& place, const std::vector<SeenRecord>& records) {
  if (place.topic == kLettersTopic) return;
  for (const SeenRecord& record : records) {
    const Shown& known = shown_.try_emplace(record.value, Shown{place, record}).first->second;
    if (known.place != place || known.record != record)
      unsafe(place, fmt::format("shows {} at offset {}, and did at {}", record.value, record.offset,
                                known.record.offset));
    judge_shown(known);
  }
}

// A client may learn of a record's fate after the target has shown it. So judge() comes here again.
void Ledger::judge_shown(const Shown& shown) {
  const SeenRecord& seen = shown.record;
  const auto known = sent.find(seen.value);
  const auto complain = [&](const std::string& why) {
    unsafe(shown.place, fmt::format("shows {} at offset {}, {}", seen.value, seen.offset, why));
  };
  if (known == sent.end() || known->second.place != shown.place)
    return complain("which nobody has sent there");
  const SentRecord& record = known->second;
  if (record.fate == Fate::kNeverShown) complain("which was aborted, refused, or sent to another topic");
  if (record.rest != seen.rest) complain(fmt::format("with {} in place of {}", seen.rest, record.rest));
  if (record.offset >= 0 && record.offset != seen.offset) complain(fmt::format("not at {}", record.offset));
}

std::int64_t Ledger::copied_end(const Place& place, std::int64_t end) const {
  if (forced_cuts.contains(place)) end = std::min(end, forced_cuts.at(place));
  for (const auto& [value, shown] : shown_)
    if (const auto known = sent.find(value);
        shown.place == place && known != sent.end() && known->second.is_native)
      end = std::min(end, shown.record.offset);
  return end;
}

bool Ledger::may_be_missing(const SentRecord& record, std::int64_t start) const {
  if (record.place.topic == kJobsTopic) return record.may_be_finished || record.target_deliveries > 0;
  if (record.place.topic != kKeyedTopic) {
    const auto trimmed = trimmed_below.find(record.place);
    return !record.is_native && record.offset < start && trimmed != trimmed_below.end() &&
           record.offset < trimmed->second;
  }
  return std::ranges::any_of(sent, [&](const auto& other) {
    const SentRecord& newer = other.second;
    return newer.place == record.place && newer.key == record.key && newer.fate != Fate::kNeverShown &&
           (newer.offset < 0 || newer.offset > record.offset);
  });
}

void Ledger::judge(const Place& place, const Reading& copy) {
  note_shown(place, copy.records);
  const std::int64_t end = copied_end(place, copy.end);
  for (const auto& [value, shown] : shown_) {
    if (shown.place != place) continue;
    judge_shown(shown);
    if (forced_cuts.contains(place) && shown.record.offset >= end && shown.record.offset < kSkippedOffsets)
      unsafe(place, fmt::format("gives {} the offset {}, which its source may have used", value,
                                shown.record.offset));
    if (const auto known = sent.find(value);
        known != sent.end() && !known->second.is_native && shown.record.offset >= end)
      unsafe(place, fmt::format("has the source's {} at offset {}, behind its own records", value,
                                shown.record.offset));
  }
  std::set<std::string> present;
  for (const SeenRecord& record : copy.records) present.insert(record.value);
  for (const auto& [value, record] : sent)
    if (record.place == place && record.fate == Fate::kStored && (record.is_native || record.offset < end) &&
        !present.contains(value) && !may_be_missing(record, copy.start))
      unsafe(place, fmt::format("lacks {} of offset {}; it has the offsets from {} to {}", value,
                                record.offset, copy.start, copy.end));
}

bool Ledger::must_be_delivered(const SentRecord& job,
                               const std::map<Place, std::int64_t>& copied_ends) const {
  const auto end = copied_ends.find(job.place);
  return end != copied_ends.end() && job.fate == Fate::kStored &&
         (job.is_native || job.offset < end->second) && !job.is_delayed && !job.may_be_finished;
}

bool Ledger::awaits_jobs(const std::map<Place, std::int64_t>& ends) const {
  std::map<Place, std::int64_t> copied_ends;
  for (const auto& [place, end] : ends) copied_ends[place] = copied_end(place, end);
  return std::ranges::any_of(sent, [&](const auto& one) {
    return must_be_delivered(one.second, copied_ends) && one.second.target_deliveries == 0;
  });
}

void Ledger::judge_jobs(const std::map<Place, std::int64_t>& ends, bool was_forced) {
  std::map<Place, std::int64_t> copied_ends;
  for (const auto& [place, end] : ends) copied_ends[place] = copied_end(place, end);
  for (const auto& [value, job] : sent) {
    if (job.target_deliveries == 0) {
      if (must_be_delivered(job, copied_ends))
        unsafe(job.place,
               fmt::format("never gives out the unfinished job {} of offset {}", value, job.offset));
    } else if (job.is_delayed) {
      unsafe(job.place, fmt::format("gives out the job {} of offset {} before its time", value, job.offset));
    } else if (!was_forced && job.is_finished) {
      unsafe(job.place, fmt::format("gives out the finished job {} of offset {}", value, job.offset));
    } else if (!was_forced && job.target_deliveries <= job.source_deliveries) {
      unsafe(job.place, fmt::format("has forgotten {} tries of the job {}", job.source_deliveries, value));
    }
  }
}

}  // namespace kontiki::sim::mirroring

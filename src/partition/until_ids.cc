#include "partition/until_ids.h"

#include "partition/id_fields.h"

#include <iterator>

namespace kontiki::partition {
namespace {

// A dead letter may wait long for its topic, so the id is free at kArchiving. A parked job keeps its id.
bool frees_id(share::State state, IdRule rule) {
  if (state == share::State::kFinished || state == share::State::kArchiving) return true;
  return rule == IdRule::kUntilStarted && state == share::State::kAcquired;
}

}  // namespace

struct UntilIds::Fields {
  static void fields(auto& io, Is<Job> auto& self) {
    IdFields::fields(io, self.id);
    io(self.rule, self.transaction);
    io.require(is_until(self.rule));
  }
};

std::optional<UniqueIds::Known> UntilIds::find(const IdHash& id) const {
  const auto known = offsets_.find(id);
  if (known == offsets_.end()) return std::nullopt;
  return UniqueIds::Known{known->second, 0, jobs_.at(known->second).transaction};
}

Offset UntilIds::list(Offset from, Offset to, std::size_t count_max, std::vector<KeptId>& out) const {
  for (auto at = jobs_.lower_bound(from); at != jobs_.end() && at->first < to; ++at, --count_max) {
    if (count_max == 0) return at->first;
    out.push_back({at->first, at->second.id, at->second.rule, 0, at->second.transaction});
  }
  return to;
}

// An older job has the same id only if its record is lost. It gives the id up, so its end cannot free its successor's.
void UntilIds::add(const KeptId& id, const std::string& group, const share::Window* window) {
  if (window != nullptr && frees_id(window->part_from(id.offset).state, id.rule)) return;
  if (const auto twin = offsets_.find(id.hash); twin != offsets_.end()) {
    if (twin->second > id.offset) return;
    erase(jobs_.find(twin->second));
  }
  if (!jobs_.emplace(id.offset, Job{id.hash, id.rule, id.transaction}).second) return;
  offsets_.emplace(id.hash, id.offset);
  group_ = group;
}

void UntilIds::follow(const share::Change& change, const share::Window& window) {
  forget_in(Offset(0), window.start());
  for (const share::Part& part : change.parts) {
    if (!frees_id(part.state, IdRule::kUntilStarted)) continue;
    for (auto at = jobs_.lower_bound(part.first); at != jobs_.end() && at->first <= part.last;)
      at = frees_id(window.part_from(at->first).state, at->second.rule) ? erase(at) : std::next(at);
  }
}

void UntilIds::end_transaction(ProducerId producer, Offset first_offset, bool aborts) {
  for (auto at = jobs_.lower_bound(first_offset); at != jobs_.end();) {
    const bool is_its = at->second.transaction == producer;
    if (is_its) at->second.transaction = kNoProducer;
    at = is_its && aborts ? erase(at) : std::next(at);
  }
}

void UntilIds::forget_in(Offset from, Offset to) {
  for (auto at = jobs_.lower_bound(from); at != jobs_.end() && at->first < to;) at = erase(at);
}

UntilIds::Jobs::iterator UntilIds::erase(Jobs::iterator job) {
  release_spare_buckets(offsets_);
  offsets_.erase(job->second.id);
  if (offsets_.empty()) group_.clear();
  return jobs_.erase(job);
}

void UntilIds::write(ByteWriter& out) const {
  write_fields(out, Fields{}, group_, jobs_);
}

bool UntilIds::read(ByteReader& in) {
  *this = UntilIds();
  if (!read_fields(in, Fields{}, group_, jobs_)) return false;
  for (const auto& [offset, job] : jobs_) offsets_.emplace(job.id, offset);
  return offsets_.size() == jobs_.size() && group_.empty() == jobs_.empty() && !has_job_below(Offset(0));
}

}  // namespace kontiki::partition

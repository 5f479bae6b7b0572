#include "share/job_notes.h"

#include "share/worker_output.h"

#include <algorithm>
#include <iterator>

namespace kontiki::share {
namespace {

// These are the nodes of the containers, and the headers of the allocator.
constexpr std::size_t kNotedTraceBytes = 48, kNotedErrorBytes = 176, kNotedEndingBytes = 80;

bool is_held_in_any(const Groups& groups, Offset job) {
  return std::ranges::any_of(groups.windows(), [job](const auto& one) {
    return one.second.part_from(job).state == State::kAcquired;
  });
}

}  // namespace

// ---- queries --------------------------------------------------------------------------------------------

std::string_view JobNotes::error_of(Offset job) const {
  const auto at = errors_.find(job);
  return at == errors_.end() ? std::string_view() : split_reason(at->second.text).reason;
}

std::string_view JobNotes::trace_of(Offset job) const {
  const auto at = errors_.find(job);
  return at == errors_.end() ? std::string_view() : split_reason(at->second.text).output;
}

std::optional<JobNotes::Ending> JobNotes::ending_of(Offset job) const {
  const auto next = endings_.upper_bound(job);
  if (next != endings_.begin() && std::prev(next)->second.last >= job) return std::prev(next)->second;
  return job < known_from_ ? std::nullopt : std::optional(Ending{job, job});
}

std::string_view JobNotes::whole_error_of(Offset job) const {
  const auto at = errors_.find(job);
  return at == errors_.end() ? std::string_view() : at->second.text;
}

std::optional<Offset> JobNotes::next_with_error(Offset from) const {
  const auto at = errors_.lower_bound(from);
  return at == errors_.end() ? std::nullopt : std::optional(at->first);
}

std::int64_t JobNotes::dead_in(Offset from, Offset to) const {
  std::int64_t count = 0;
  for (const auto& [first, ending] : endings_)
    if (ending.end == End::kDead)
      count += std::max<std::int64_t>(std::min(ending.last + 1, to) - std::max(first, from), 0);
  return count;
}

std::optional<std::uint32_t> JobNotes::count_of(std::int64_t token) const {
  for (const auto& [known, count] : tokens_)
    if (known == token) return count;
  return std::nullopt;
}

// ---- memory ---------------------------------------------------------------------------------------------

std::size_t JobNotes::trace_bytes() const {
  return trace_bytes_ + traced_.size() * kNotedTraceBytes;
}

std::size_t JobNotes::error_bytes() const {
  return line_bytes_ + errors_.size() * kNotedErrorBytes;
}

std::size_t JobNotes::ending_bytes() const {
  return endings_.size() * kNotedEndingBytes;
}

void JobNotes::shrink_traces_to(std::size_t bytes) {
  while (trace_bytes() > bytes) drop_trace(errors_.at(errors_by_age_.at(*traced_.begin())));
}

void JobNotes::shrink_errors_to(std::size_t bytes) {
  while (error_bytes() > bytes) forget_errors(errors_by_age_.begin()->second, errors_by_age_.begin()->second);
}

void JobNotes::shrink_endings_to(std::size_t bytes) {
  for (; ending_bytes() > bytes; endings_.erase(endings_.begin()))
    known_from_ = std::max(known_from_, endings_.begin()->second.last + 1);
}

// ---- changes --------------------------------------------------------------------------------------------

void JobNotes::apply(const NoteJobs& note, Groups& groups) {
  group_ = note.group;
  forget_errors(Offset(0), note.forget_below - 1);
  while (!endings_.empty() && endings_.begin()->second.last < note.forget_below) {
    known_from_ = std::max(known_from_, endings_.begin()->second.last + 1);
    endings_.erase(endings_.begin());
  }
  for (const NoteJobs::Failure& failure : note.failures)
    for (Offset at = std::max(failure.first, failure.last - std::int64_t{kErrorsMax}); at <= failure.last;
         ++at)
      set_error(at, {errors_by_age_.empty() ? 0 : errors_by_age_.rbegin()->first + 1, failure.text});
  for (const Part& part : note.dropped) set_ending({part.first, part.last, End::kDropped, part.deliveries});
  for (const Change& change : note.changes) apply(change, groups, End::kCancelled);
  for (const Offset job : note.cancelled)
    if (is_held_in_any(groups, job)) revoked_.insert(job);
  if (note.token == 0) return;
  if (tokens_.size() >= kTokensMax) tokens_.erase(tokens_.begin());
  tokens_.emplace_back(note.token, note.count);
}

void JobNotes::apply(const AdoptNotes& adopted, Groups& groups) {
  group_ = adopted.group;
  for (const Change& change : adopted.changes) groups.apply(change);
  if (adopted.lowers_known_from || adopted.known_from > known_from_) known_from_ = adopted.known_from;
  for (const Offset first : adopted.gone_endings) endings_.erase(first);
  for (const Ending& ending : adopted.endings) set_ending(ending);
  for (const Offset job : adopted.gone_errors) forget_errors(job, job);
  for (const auto& [job, text] : adopted.errors)
    set_error(job, {errors_by_age_.empty() ? 0 : errors_by_age_.rbegin()->first + 1, text});
}

void JobNotes::apply(const Change& change, Groups& groups, End usual) {
  const bool is_anew = change.kind != Change::Kind::kParts;
  const Window* window = change.group == group_ ? groups.find(group_) : nullptr;
  if (window != nullptr && is_anew) {
    known_from_ = std::max(known_from_, window->end());
    endings_.clear();
    forget_errors(Offset(0), kOffsetMax);
  } else if (window != nullptr) {
    for (const Part& part : change.parts)
      if (part.state == State::kFinished) note_finished(*window, part, usual);
  }
  groups.apply(change);
  if (revoked_.empty()) return;
  const auto forget_free = [&](Offset first, Offset last) {
    for (auto at = revoked_.lower_bound(first); at != revoked_.end() && *at <= last;)
      at = is_held_in_any(groups, *at) ? std::next(at) : revoked_.erase(at);
  };
  if (is_anew) forget_free(Offset(0), kOffsetMax);
  for (const Part& part : change.parts) forget_free(part.first, part.last);
}

// The window does not have the part yet. Only a purge finishes parked jobs, so those need no note.
void JobNotes::note_finished(const Window& window, const Part& part, End usual) {
  for (Offset at = window.next_in_memory(part.first); at <= part.last;) {
    const Part before = window.part_from(at);
    Ending ending{at, std::min(before.last, part.last), usual, before.deliveries};
    const auto next_revoked = revoked_.lower_bound(at);
    const bool is_revoked = next_revoked != revoked_.end() && *next_revoked == at;
    if (next_revoked != revoked_.end())
      ending.last = is_revoked ? at : std::min(ending.last, *next_revoked - 1);
    const auto announced = ending_of(at);
    if (is_revoked || usual == End::kCancelled)
      ending.end = End::kCancelled;
    else if (before.is_dead())
      ending.end = End::kDead;
    else if (before.deliveries == 0)
      ending.end = End::kDropped;
    else if (announced && announced->end == End::kDropped)
      ending = {at, std::min(ending.last, announced->last), End::kDropped, before.deliveries};
    else if (announced && announced->end == End::kResultDropped && announced->deliveries == before.deliveries)
      ending = {at, std::min(ending.last, announced->last), End::kResultDropped, before.deliveries};
    else if (const auto next = endings_.upper_bound(at); next != endings_.end())
      ending.last = std::min(ending.last, next->first - 1);
    if (ending.end != End::kDead && ending.end != End::kDropped) forget_errors(at, ending.last);
    if (ending.end != End::kAccepted || ending.deliveries != 1) set_ending(ending);
    at = window.next_in_memory(ending.last + 1);
  }
}

void JobNotes::set_ending(Ending ending) {
  auto at = endings_.upper_bound(ending.first);
  if (at != endings_.begin()) --at;
  while (at != endings_.end() && at->first <= ending.last + 1) {
    const Ending other = at->second;
    if (other.last + 1 < ending.first) {
      ++at;
      continue;
    }
    at = endings_.erase(at);
    if (other.end == ending.end && other.deliveries == ending.deliveries) {
      ending.first = std::min(ending.first, other.first);
      ending.last = std::max(ending.last, other.last);
      continue;
    }
    if (other.first < ending.first)
      endings_[other.first] = {other.first, ending.first - 1, other.end, other.deliveries};
    if (other.last <= ending.last) continue;
    endings_[ending.last + 1] = {ending.last + 1, other.last, other.end, other.deliveries};
    break;
  }
  endings_[ending.first] = ending;
  shrink_endings_to(kEndingsMax * kNotedEndingBytes);
}

void JobNotes::set_error(Offset job, Error error) {
  forget_errors(job, job);
  errors_by_age_[error.number] = job;
  count_trace(error);
  errors_[job] = std::move(error);
  while (trace_bytes_ > kTraceBytesMax) drop_trace(errors_.at(errors_by_age_.at(*traced_.begin())));
  if (errors_.size() <= kErrorsMax) return;
  const Offset oldest = errors_by_age_.begin()->second;
  forget_errors(oldest, oldest);
}

void JobNotes::count_trace(const Error& error) {
  const std::size_t bytes = split_reason(error.text).output.size();
  if (bytes > 0) traced_.insert(error.number);
  trace_bytes_ += bytes;
  line_bytes_ += split_reason(error.text).reason.size();
}

void JobNotes::drop_trace(Error& error) {
  if (traced_.erase(error.number) == 0) return;
  const auto [reason, trace] = split_reason(error.text);
  trace_bytes_ -= trace.size();
  error.text.resize(reason.size());
  error.text.shrink_to_fit();
}

void JobNotes::forget_errors(Offset first, Offset last) {
  for (auto at = errors_.lower_bound(first); at != errors_.end() && at->first <= last;
       at = errors_.erase(at)) {
    drop_trace(at->second);
    line_bytes_ -= split_reason(at->second.text).reason.size();
    errors_by_age_.erase(at->second.number);
  }
}

}  // namespace kontiki::share

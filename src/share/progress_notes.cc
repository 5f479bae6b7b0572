#include "share/progress_notes.h"

#include "base/check.h"

namespace kontiki::share {
namespace {

std::size_t bytes_of_progress(const ProgressNotes::Note& note) {
  constexpr std::size_t kNodeBytes = 208;  // in the list and the map
  return kNodeBytes + note.member.size() + note.text.size();
}

}  // namespace

void ProgressNotes::set(Note note) {
  const std::pair place(note.partition, note.job);
  forget(note.partition, note.job, note.job);
  bytes_ += bytes_of_progress(note);
  places_[place] = notes_.insert(notes_.end(), std::move(note));
  while (bytes_ > bytes_max_) forget(notes_.front().partition, notes_.front().job, notes_.front().job);
}

void ProgressNotes::forget(LogId partition, Offset first, Offset last) {
  for (auto at = places_.lower_bound({partition, first});
       at != places_.end() && at->first <= std::pair(partition, last); at = places_.erase(at)) {
    bytes_ -= bytes_of_progress(*at->second);
    notes_.erase(at->second);
  }
  CHECK(places_.size() == notes_.size() && notes_.empty() == (bytes_ == 0), "each note is counted once");
}

std::optional<std::string_view> ProgressNotes::find(LogId partition, const Window& window, Offset job) const {
  const auto at = places_.find({partition, job});
  if (at == places_.end() || window.part_from(job).state != State::kAcquired) return std::nullopt;
  const Note& note = *at->second;
  const Window::Range& lock = window.find(job)->second;
  if (lock.holder->member != note.member || lock.deliveries != note.deliveries) return std::nullopt;
  return note.text;
}

}  // namespace kontiki::share

#include "share/spare_try.h"

#include "share/acknowledgement.h"

namespace kontiki::share {
namespace {

bool may_get_spare_try(Offset job, const Window::Range& lock, const Settings& settings) {
  return lock.holder->taker.has_spare_try && lock.deliveries > 1 &&
         lock.deliveries == tries_of(job, settings);
}

}  // namespace

MayBeLost lost_by_notes(const JobNotes& notes) {
  return [&notes](Offset job) {
    const std::string_view last_error = notes.error_of(job);
    return last_error.empty() || last_error.ends_with(kLostTryEnd);
  };
}

void ReportedFailures::add(Offset first, Offset last) {
  for (Offset event = first; event <= last; ++event) events_.insert(event);
  while (events_.size() > JobNotes::kErrorsMax) events_.erase(events_.begin());
}

void ReportedFailures::remove(Offset first, Offset last) {
  events_.erase(events_.lower_bound(first), events_.upper_bound(last));
}

MayBeLost ReportedFailures::may_be_lost() const {
  return [this](Offset event) { return !events_.contains(event); };
}

std::optional<std::vector<std::int64_t>> suspects_among(const std::vector<Part>& acquired,
                                                        const MayBeLost& may_be_lost, std::int32_t tries) {
  std::optional<std::vector<std::int64_t>> suspects;
  for (const Part& part : acquired) {
    if (tries <= 0 || part.deliveries <= 1 || part.deliveries < tries) continue;
    if (!suspects) suspects.emplace();
    for (Offset job = part.first; job <= part.last; ++job)
      if (may_be_lost(job)) suspects->push_back(job.value);
  }
  return suspects;
}

std::vector<Part> with_spare_tries(const std::vector<Part>& parts, const Window& window,
                                   const MayBeLost& may_be_lost, const Settings& settings) {
  std::vector<Part> result;
  for (const Part& part : parts) {
    if (part.cause != Cause::kDeliveryLimit) {
      append(result, part);
      continue;
    }
    for (Offset job = part.first; job <= part.last; ++job) {
      const Window::Range& lock = window.find(job)->second;
      append(result, may_get_spare_try(job, lock, settings) && !may_be_lost(job)
                         ? released(job, job, static_cast<std::int16_t>(lock.deliveries - 1), settings)
                         : released(job, job, lock.deliveries, settings));
    }
  }
  return result;
}

}  // namespace kontiki::share

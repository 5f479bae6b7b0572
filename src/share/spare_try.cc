#include "share/spare_try.h"

#include "model/worker_name.h"
#include "share/acknowledgement.h"

namespace kontiki::share {
namespace {

// A forgotten error may have been a lost try.
bool may_be_lost_try(std::string_view last_error) {
  return last_error.empty() || last_error.ends_with(kLostTryEnd);
}

bool has_spare_try(const Window::Range& lock, std::string_view last_error, const Settings& settings) {
  return lock.member->starts_with(kSparedTakerPrefix) && lock.deliveries > 1 &&
         lock.deliveries == settings.delivery_count_limit && !may_be_lost_try(last_error);
}

}  // namespace

std::optional<std::vector<std::int64_t>> suspects_among(const std::vector<Part>& acquired,
                                                        const JobNotes& notes, std::int32_t tries) {
  std::optional<std::vector<std::int64_t>> suspects;
  for (const Part& part : acquired) {
    if (tries <= 0 || part.deliveries <= 1 || part.deliveries < tries) continue;
    if (!suspects) suspects.emplace();
    for (Offset job = part.first; job <= part.last; ++job)
      if (may_be_lost_try(notes.error_of(job))) suspects->push_back(job.value);
  }
  return suspects;
}

std::vector<Part> with_spare_tries(const std::vector<Part>& parts, const Window& window,
                                   const JobNotes& notes, const Settings& settings) {
  std::vector<Part> result;
  for (const Part& part : parts) {
    if (part.cause != Cause::kDeliveryLimit) {
      append(result, part);
      continue;
    }
    for (Offset job = part.first; job <= part.last; ++job) {
      const Window::Range& lock = window.find(job)->second;
      append(result, has_spare_try(lock, notes.error_of(job), settings)
                         ? released(job, job, static_cast<std::int16_t>(lock.deliveries - 1), settings)
                         : released(job, job, lock.deliveries, settings));
    }
  }
  return result;
}

}  // namespace kontiki::share

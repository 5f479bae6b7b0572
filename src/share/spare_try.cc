#include "share/spare_try.h"

#include "model/worker_name.h"
#include "share/acknowledgement.h"

namespace kontiki::share {
namespace {

// A forgotten error may have been a lost try.
bool has_spare_try(const Window::Range& lock, std::string_view last_error, const Settings& settings) {
  return lock.member->starts_with(kSparedTakerPrefix) && lock.deliveries > 1 &&
         lock.deliveries == settings.delivery_count_limit && !last_error.empty() &&
         !last_error.ends_with(kLostTryEnd);
}

}  // namespace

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

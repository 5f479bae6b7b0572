#include "broker/intake/refusal.h"

#include <utility>

namespace kontiki::broker::intake {

void BadRecords::add(std::int32_t place, kafka::ErrorCode error, std::optional<std::string> mistake) {
  if (is_empty()) refusal_ = {.error = error, .message = mistake.value_or("")};
  if (refusal_.records.size() >= Refusal::kRecordsMax) return;
  if (refusal_.records.size() >= Refusal::kMessagesMax) mistake.reset();
  refusal_.records.emplace(place, std::move(mistake));
}

void BadRecords::add(Refusal more) {
  for (auto& [place, mistake] : more.records) add(place, more.error, std::move(mistake));
  if (refusal_.note.empty()) refusal_.note = std::move(more.note);
}

std::optional<Refusal> BadRecords::refusal() && {
  if (is_empty()) return std::nullopt;
  return std::move(refusal_);
}

}  // namespace kontiki::broker::intake

// Coordinator: the reservation of an earlier leader stays in the log, but is neither shown nor timed while no participant has
// its beginning. A beginning that the earlier leader gave out may arrive at any time, so the question is repeated.

#include "transaction/coordinator.h"
#include "transaction/reservation.h"

#include <algorithm>

namespace kontiki::transaction {
namespace {

constexpr std::int64_t kInquiryPauseMsMin = 100;
constexpr std::int64_t kInquiryPauseMsMax = 5'000;

}  // namespace

void Coordinator::watch_dormant(const std::string& id, Live& live, const Transaction& known,
                                std::int64_t now_ms) {
  if (!live.dormant || (live.dormant->ask_ms != kNever && now_ms < live.dormant->ask_ms)) return;
  // An id expires only without an open transaction.
  if (now_ms + wall_ahead_.expiring_ms - known.change_ms >= config_.id_expiration_ms)
    return abort(id, live, true, now_ms);
  Dormant& dormant = *live.dormant;
  dormant.shown = without_reservation(known, false);
  dormant.ask_ms =
      now_ms + std::clamp((now_ms - dormant.since_ms) / 4, kInquiryPauseMsMin, kInquiryPauseMsMax);
  inquiries_.push_back({id, known.producer, known.number, known.participants});
}

// The transaction's time counts from its reservation, which a leader keeps only for a prompt producer.
void Coordinator::found_begun(const Inquiry& inquiry, std::int64_t now_ms) {
  const auto at = live_.find(inquiry.id);
  const Transaction* known = find(inquiry.id);
  if (at == live_.end() || known == nullptr) return;
  Live& live = at->second;
  if (!live.dormant || live.step != Live::Step::kIdle) return;
  if (known->producer != inquiry.producer || known->number != inquiry.number) return;
  live.abort_ms = inherited_abort_ms(*known, live.dormant->since_ms);
  live.dormant.reset();
  go_on(inquiry.id, now_ms);
}

}  // namespace kontiki::transaction

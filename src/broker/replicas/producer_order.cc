#include "broker/replicas/producer_order.h"

namespace kontiki::broker {

BatchSequence sequence_of(const Slice& batch) {
  const auto view = RecordBatchView::parse(batch.bytes());
  if (!view || view->is_control()) return {};
  return {view->producer_id(), view->producer_epoch(), view->base_sequence()};
}

ProducerOrder::Refused* ProducerOrder::remember(const BatchSequence& batch, Now now) {
  constexpr std::int64_t kUntilItComesAgainUs = 30'000'000;
  if (batch.producer <= kNoProducer || now.partition.is_past(batch.producer, batch.epoch, batch.sequence))
    return nullptr;
  const std::int64_t until_us = now.us + kUntilItComesAgainUs;
  auto& refused = refused_.edit();
  const auto known = refused.find(batch.producer);
  if (known != refused.end() && known->second.epoch == batch.epoch &&
      !is_over(batch.producer, known->second, now)) {
    // As long as the first comes again and again, the others are behind it.
    if (!partition::sequence_precedes(known->second.sequence, batch.sequence)) {
      known->second.sequence = batch.sequence;
      known->second.until_us = until_us;
    }
    known->second.is_judged = false;
    return &known->second;
  }
  if (known == refused.end() && refused.size() >= kRefusedMax) {
    std::erase_if(refused, [&](const auto& one) { return is_over(one.first, one.second, now); });
    if (refused.size() >= kRefusedMax) return nullptr;
  }
  return &(
      refused[batch.producer] = {.epoch = batch.epoch, .sequence = batch.sequence, .until_us = until_us});
}

bool ProducerOrder::is_over(ProducerId producer, const Refused& refused, Now now) {
  return now.partition.is_past(producer, refused.epoch, refused.sequence) || now.us >= refused.until_us;
}

// The batches that the previous leader did not answer come here, but perhaps not first: librdkafka may send later
// batches before it has queued them again. So a batch that lacks an earlier one is held for a moment and then
// refused. Its retry is judged as usual.
bool ProducerOrder::must_wait(const BatchSequence& batch, bool lacks_earlier, Now now) {
  constexpr std::int64_t kElectedLatelyUs = 120'000'000;  // as long as producers try by default
  // After a held batch is refused, its producer has as long again to send the earlier one.
  constexpr std::int64_t kUntilJudgedUs = 2 * kHeldUs;
  if (const auto known = refused_->find(batch.producer);
      known != refused_->end() && known->second.is_judged && known->second.epoch == batch.epoch)
    return false;
  if (lacks_earlier && now.us - led_since_us_ < kElectedLatelyUs)
    if (Refused* first = remember(batch, now); first != nullptr && first->until_judged_us == 0)
      first->until_judged_us = now.us + kUntilJudgedUs;
  auto& refused = refused_.edit();
  const auto at = refused.find(batch.producer);
  if (at == refused.end()) return false;
  const Refused& first = at->second;
  if (batch.epoch != first.epoch || is_over(batch.producer, first, now)) {
    refused.erase(at);
    return false;
  }
  return partition::sequence_precedes(first.sequence, batch.sequence) ||
         (lacks_earlier && now.us < first.until_judged_us);
}

void ProducerOrder::note_judged(const BatchSequence& batch, Now now) {
  if (refused_->empty() || now.partition.is_past(batch.producer, batch.epoch, batch.sequence)) return;
  const auto known = refused_.edit().find(batch.producer);
  if (known != refused_->end() && known->second.epoch == batch.epoch) known->second.is_judged = true;
}

void ProducerOrder::role_changed(bool leads, std::int64_t now_us) {
  if (leads) led_since_us_ = now_us;
  if (auto* all = refused_.find())
    for (auto& [producer, refused] : *all) refused.is_judged = false;
}

void ProducerOrder::expire(Now now) {
  auto* refused = refused_.find();
  if (refused == nullptr) return;
  std::erase_if(*refused, [&](const auto& one) { return is_over(one.first, one.second, now); });
  if (refused->empty()) refused_.reset();
}

}  // namespace kontiki::broker

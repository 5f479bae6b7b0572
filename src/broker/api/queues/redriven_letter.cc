#include "broker/api/queues/redriven_letter.h"

#include <cstddef>
#include <set>

namespace kontiki::broker {

bool RedrivenLetter::shares_origin(const RedrivenLetter& other) const {
  return content.empty() && facts.offset >= 0 && facts.partition == other.facts.partition &&
         mover == other.mover && facts.topic_id == other.facts.topic_id && facts.topic == other.facts.topic;
}

RecordBatchView::Record only_record(const Slice& batch) {
  RecordBatchView::Record only;
  RecordBatchView::parse(batch.bytes())->for_each([&](const RecordBatchView::Record& record) {
    only = record;
    return false;
  });
  return only;
}

std::vector<Offset> offsets_to_fetch(const std::deque<RedrivenLetter>& letters, bool fetches_singly) {
  // Above so many bytes of contents, originals come singly.
  constexpr std::size_t kHeldBytesMax = 8U << 20;
  std::set<Offset> offsets;
  std::size_t held = 0;
  for (const RedrivenLetter& letter : letters) {
    held += letter.content.size();
    if (letter.shares_origin(letters.front())) offsets.emplace(letter.facts.offset);
  }
  if (fetches_singly || held > kHeldBytesMax) return {Offset(letters.front().facts.offset)};
  return {offsets.begin(), offsets.end()};
}

}  // namespace kontiki::broker

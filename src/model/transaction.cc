#include "model/transaction.h"

#include "base/limits.h"

#include <string>

namespace kontiki {
namespace {

// Of the marker's record, big-endian as everything in a batch.
constexpr std::int16_t kMarkerVersion = 0;
constexpr std::int16_t kAbortType = 0;
constexpr std::int16_t kCommitType = 1;
constexpr std::size_t kKeyBytes = 2 + 2;
constexpr std::size_t kValueBytes = 2 + 4 + 8;

template <typename T>
void put(std::string& out, T value) {
  for (int shift = 8 * (static_cast<int>(sizeof(T)) - 1); shift >= 0; shift -= 8)
    out += static_cast<char>(static_cast<std::uint64_t>(value) >> shift & 0xff);
}

template <typename T>
T get(Bytes bytes, std::size_t at) {
  std::uint64_t value = 0;
  for (const std::byte b : bytes.subspan(at, sizeof(T))) value = value << 8 | static_cast<std::uint64_t>(b);
  return static_cast<T>(value);
}

}  // namespace

void write_event(ByteWriter& out, const TransactionEvent& event) {
  out.fixed(static_cast<std::uint8_t>(event.kind));
  out.fixed(event.producer.value);
  out.fixed(event.epoch);
  out.fixed(event.number);
  out.fixed(event.coordinator_epoch);
}

bool read_event(ByteReader& in, TransactionEvent& event) {
  const auto kind = in.fixed<std::uint8_t>();
  event.kind = static_cast<TransactionEvent::Kind>(kind);
  event.producer = ProducerId(in.fixed<std::int64_t>());
  event.epoch = in.fixed<std::int16_t>();
  event.number = in.fixed<std::uint64_t>();
  event.coordinator_epoch = in.fixed<std::int32_t>();
  return in.ok() && kind >= 1 && kind <= 3;
}

Slice build_end_marker(const TransactionEvent& event, std::int64_t now_ms) {
  std::string key;
  put(key, kMarkerVersion);
  put(key, event.kind == TransactionEvent::Kind::kCommit ? kCommitType : kAbortType);
  std::string value;
  put(value, kMarkerVersion);
  put(value, event.coordinator_epoch);
  put(value, event.number);
  const RecordToBuild record{.key = std::move(key), .value = std::move(value), .timestamp_ms = now_ms};
  return build_batch({&record, 1}, {.id = event.producer, .epoch = event.epoch, .base_sequence = -1},
                     kTransactionalBatch | kControlBatch);
}

std::optional<TransactionEvent> read_end_marker(const RecordBatchView& batch) {
  if (!batch.is_control()) return std::nullopt;
  std::optional<TransactionEvent> event;
  batch.for_each([&](const RecordBatchView::Record& record) {
    if (!record.key || !record.value) return false;
    if (record.key->size() != kKeyBytes || record.value->size() != kValueBytes) return false;
    const auto type = get<std::int16_t>(*record.key, 2);
    if (type != kAbortType && type != kCommitType) return false;
    event = {.kind = type == kCommitType ? TransactionEvent::Kind::kCommit : TransactionEvent::Kind::kAbort,
             .producer = batch.producer_id(),
             .epoch = batch.producer_epoch(),
             .number = get<std::uint64_t>(*record.value, 6),
             .coordinator_epoch = get<std::int32_t>(*record.value, 2)};
    return false;
  });
  return event;
}

Participation::Verdict Participation::judge(const TransactionEvent& event) const {
  const Newest* newest = find(event.producer);
  if (newest == nullptr) return Verdict::kNew;
  if (event.number == newest->number)
    return newest->is_open && !event.is_begin() ? Verdict::kNew : Verdict::kKnown;
  if (event.number < newest->number) return Verdict::kKnown;
  return newest->is_open ? Verdict::kNotYet : Verdict::kNew;
}

bool Participation::take(const TransactionEvent& event) {
  if (judge(event) != Verdict::kNew) return false;
  Newest& newest = newest_[event.producer];
  ended_.erase(newest.place);
  newest = {.epoch = event.epoch, .number = event.number, .is_open = event.is_begin()};
  if (newest.is_open) return true;
  newest.place = next_place_++;
  ended_.emplace(newest.place, event.producer);
  if (ended_.size() > limits::kTransactionsRemembered) {
    newest_.erase(ended_.begin()->second);
    ended_.erase(ended_.begin());
  }
  return true;
}

std::optional<TransactionEvent> Participation::left_open_before(const TransactionEvent& event) const {
  const Newest* newest = find(event.producer);
  if (newest == nullptr || !newest->is_open || newest->number >= event.number) return std::nullopt;
  TransactionEvent end = event;
  end.kind = TransactionEvent::Kind::kAbort;
  end.number = newest->number;
  return end;
}

const Participation::Newest* Participation::find(ProducerId producer) const {
  const auto it = newest_.find(producer);
  return it == newest_.end() ? nullptr : &it->second;
}

bool Participation::is_open(ProducerId producer, std::int16_t epoch) const {
  const Newest* newest = find(producer);
  return newest != nullptr && newest->is_open && newest->epoch == epoch;
}

bool Participation::is_full() const {
  return newest_.size() - ended_.size() >= limits::kOpenTransactionsMax;
}

void Participation::write(ByteWriter& out) const {
  out.fixed(next_place_);
  out.fixed(static_cast<std::uint32_t>(newest_.size()));
  for (const auto& [producer, newest] : newest_) {
    out.fixed(producer.value);
    out.fixed(newest.epoch);
    out.fixed(newest.number);
    out.fixed(newest.place);  // 0: it is open
  }
}

bool Participation::read(ByteReader& in) {
  *this = {};
  next_place_ = in.fixed<std::uint64_t>();
  const std::size_t count = in.count(8 + 2 + 8 + 8);
  for (std::size_t i = 0; i < count; ++i) {
    const ProducerId producer(in.fixed<std::int64_t>());
    Newest newest;
    newest.epoch = in.fixed<std::int16_t>();
    newest.number = in.fixed<std::uint64_t>();
    newest.place = in.fixed<std::uint64_t>();
    newest.is_open = newest.place == 0;
    const bool is_in_order = newest_.empty() || newest_.rbegin()->first < producer;
    const bool is_placed = newest.is_open || ended_.emplace(newest.place, producer).second;
    if (!in.ok() || !is_in_order || !is_placed) return false;
    newest_.emplace_hint(newest_.end(), producer, newest);
  }
  if (!ended_.empty() && ended_.rbegin()->first >= next_place_) return false;
  return in.ok() && ended_.size() <= limits::kTransactionsRemembered;
}

}  // namespace kontiki

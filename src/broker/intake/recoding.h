// Recoding: the step of take_in() that gives a batch the codec of its topic's compression.type. It lives for one call of
// take_in(), and changes only the budget. See docs/design/paths.md.
#pragma once

#include "broker/intake/checks.h"

#include <optional>

namespace kontiki::broker::intake {

class Recoding {
 public:
  Recoding(const RecordBatchView& arrived, metadata::Compression wanted, const Arrival& arrival,
           const Budget& budget);

  // The batch has another codec than the topic wants.
  bool is_needed() const { return is_needed_; }
  // The budget has no room for that now.
  bool must_wait() const { return is_needed_ && !budget_.has_room(); }

  // The batch with the header of `batch` and these records, in the topic's codec. None if the batch must keep its codec.
  // Requires is_needed(). `records` are not compressed.
  std::optional<Slice> recode(const RecordBatchView& batch, Bytes records) const;

 private:
  const Budget& budget_;
  const std::size_t stored_bytes_max_;
  const int level_;
  Codec codec_ = Codec::kNone;
  bool is_needed_ = false;
};

}  // namespace kontiki::broker::intake

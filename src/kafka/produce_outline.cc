#include "kafka/produce_outline.h"

#include <algorithm>

namespace kontiki::kafka {

bool ProduceOutline::take(const Slice& piece) {
  Slice rest = unread_.empty() ? piece : Slice::copy_of(unread_.append(as_text(piece.bytes())));
  while (!is_complete() && kept_bytes_ <= kBytesMax) {
    const std::size_t dropped = std::min(record_bytes_left_, rest.size());
    record_bytes_left_ -= dropped;
    rest = rest.sub(dropped);
    Reader in(rest);
    if (record_bytes_left_ > 0 || !read_part(in)) break;
    kept_bytes_ += rest.size() - in.left();
    rest = in.rest();
  }
  unread_ = is_complete() ? std::string_view() : as_text(rest.bytes());
  return kept_bytes_ + unread_.size() <= kBytesMax;
}

bool ProduceOutline::read_part(Reader& in) {
  switch (next_) {
    case Part::kStart:
      correlation_id_ = in.i32();
      in.raw(std::max<std::int16_t>(in.i16(), 0));  // the client id has the old form in every version
      skip_tags(in);
      in.raw(read_length(in, true));  // the transactional id
      request_.acks = in.i16();
      request_.timeout_ms = in.i32();
      topics_left_ = read_length(in, false);
      if (in.ok()) next_ = topics_left_ > 0 ? Part::kTopic : Part::kEnd;
      break;
    case Part::kTopic: {
      const Bytes name = has_ids_ ? Bytes() : in.raw(read_length(in, true));
      const Uuid id = has_ids_ ? in.uuid() : Uuid();
      partitions_left_ = read_length(in, false);
      if (!in.ok()) break;
      request_.topic_data.push_back({std::string(as_text(name)), {}, id});
      next_ = partitions_left_ > 0 ? Part::kPartition : Part::kTopicEnd;
      break;
    }
    case Part::kPartition: {
      const std::int32_t index = in.i32();
      const std::size_t record_bytes = read_length(in, false);
      if (!in.ok()) break;
      request_.topic_data.back().partition_data.emplace_back().index = index;
      record_bytes_left_ = record_bytes;
      next_ = Part::kPartitionEnd;
      break;
    }
    case Part::kPartitionEnd:
      skip_tags(in);
      if (in.ok()) next_ = --partitions_left_ > 0 ? Part::kPartition : Part::kTopicEnd;
      break;
    case Part::kTopicEnd:
      skip_tags(in);
      if (in.ok()) next_ = --topics_left_ > 0 ? Part::kTopic : Part::kEnd;
      break;
    case Part::kEnd:
      break;
  }
  return in.ok();
}

// Null counts as empty.
std::size_t ProduceOutline::read_length(Reader& in, bool is_text) const {
  if (is_flexible_) return std::max(in.uvarint(), 1u) - 1;
  return std::max<std::int32_t>(is_text ? in.i16() : in.i32(), 0);
}

void ProduceOutline::skip_tags(Reader& in) const {
  if (!is_flexible_) return;
  for (std::uint32_t left = in.uvarint(); left > 0 && in.ok(); --left) {
    in.uvarint();
    in.raw(in.uvarint());
  }
}

}  // namespace kontiki::kafka

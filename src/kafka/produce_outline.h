// ProduceOutline: reads a Produce request piece by piece and drops its records. A broker that has no memory for
// a request needs the rest to refuse each partition. A plain value.
#pragma once

#include "base/slice.h"
#include "kafka/messages/produce.h"
#include "kafka/reader.h"

#include <cstdint>
#include <string>

namespace kontiki::kafka {

class ProduceOutline {
 public:
  // Everything but the records may take so many bytes: some 30,000 partitions.
  static constexpr std::size_t kBytesMax = 256u << 10;

  explicit ProduceOutline(std::int16_t version)
      : is_flexible_(version >= MessageOf<ProduceRequest>::kFlexibleSince),
        has_ids_(version >= kProduceByIdSince) {}

  // Takes the next bytes, beginning behind the API key and version. Returns false if they exceed kBytesMax.
  bool take(const Slice& piece);
  // A malformed request never becomes complete.
  bool is_complete() const { return next_ == Part::kEnd; }
  std::int32_t correlation_id() const { return correlation_id_; }
  // Has acks, and the topics' names or ids, and the partitions.
  const ProduceRequest& request() const { return request_; }

 private:
  enum class Part : std::uint8_t { kStart, kTopic, kPartition, kPartitionEnd, kTopicEnd, kEnd };
  // Returns false, and stays at this part, if the reader ends within it.
  bool read_part(Reader& in);
  std::size_t read_length(Reader& in, bool is_text) const;
  void skip_tags(Reader& in) const;

  const bool is_flexible_;
  const bool has_ids_;
  Part next_ = Part::kStart;
  std::string unread_;  // the beginning of the next part
  std::size_t kept_bytes_ = 0;
  std::size_t record_bytes_left_ = 0;
  std::size_t topics_left_ = 0;
  std::size_t partitions_left_ = 0;
  std::int32_t correlation_id_ = 0;
  ProduceRequest request_;
};

}  // namespace kontiki::kafka

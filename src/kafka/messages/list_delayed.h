// ListDelayed (Kontiki's API key 32000, version 0): one page of the records that wait in a partition of a topic
// with delivery.topic, by due time and then offset. Send it to the partition's leader. It takes the right to read
// the topic.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct ListDelayedRequest {
  std::string topic;
  std::int32_t partition = 0;
  // The page begins behind this record. For the next page, copy both from the last record of the answer.
  std::int64_t after_due_ms = -1;
  std::int64_t after_offset = -1;
  std::int32_t records_max = 100;  // from 0 to 1000; a larger number counts as 1000
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const ListDelayedRequest&, const ListDelayedRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("after_due_ms", after_due_ms);
    v("after_offset", after_offset);
    v("records_max", records_max);
    v("timeout_ms", timeout_ms);
  }
};

struct ListDelayedResponse {
  struct Record {
    std::int64_t offset = 0;
    std::int64_t due_ms = 0;  // since 1970; 0: at once
    std::int32_t bytes = 0;   // without compression
    // The first 1024 bytes of the header x-opt-delivery-id, which need not be text. Null: it has none.
    std::optional<Slice> id;

    friend bool operator==(const Record&, const Record&) = default;
    template <class V>
    void fields(V& v) {
      v("offset", offset);
      v("due_ms", due_ms);
      v("bytes", bytes);
      v("id", id);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message;  // for people; may be empty
  std::int64_t waiting = 0;   // records in the whole partition
  // Offsets at the end of the log that the leader has not read yet, for example behind an open transaction. Their
  // records are not listed.
  std::int64_t unread = 0;
  bool has_more = false;  // there is another page
  std::vector<Record> records;
  // On every page, without ids: due records that their target has not confirmed yet.
  std::vector<Record> moving;
  std::int64_t unread_gaps = 0;  // of `unread`: the offsets that a recovery has left without messages

  friend bool operator==(const ListDelayedResponse&, const ListDelayedResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("waiting", waiting);
    v("unread", unread);
    v("has_more", has_more);
    v("records", records);
    v.tagged("moving", moving, 0, since(0));
    v.tagged("unread_gaps", unread_gaps, 1, since(0));
  }
};

}  // namespace kontiki::kafka

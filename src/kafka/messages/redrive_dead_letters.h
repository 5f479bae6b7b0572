// RedriveDeadLetters (Kontiki's API key 32003, version 0): sends the next letters of one partition of a dead-letter
// topic back, each exactly once, or drops them. Send it to the partition's leader.
//
// Letters are taken in order, unless `offsets` chooses some. The position is the start offset of the share group redrive_group(topic) of
// kafka/dead_letter.h; DescribeShareRecords tells it, and -1 there means the start of the log. `kontiki group` knows
// that group once an AlterShareGroupOffsets without topics has made it at its coordinator.
// If the topic is a queue, its own group keeps the position, and letters that its workers hold or have finished are skipped.
//
// It takes the right to read the topic and that group, and to write to each target. A letter that only points to its
// record also takes the right to read the record's topic.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct RedriveDeadLettersRequest {
  std::string topic;
  std::int32_t partition = 0;
  // Only letters below this offset are taken; -1: all that are there now. With an end_offset, and without a count_max,
  // the request can be repeated after an error and takes no further letters.
  std::int64_t end_offset = -1;
  std::int32_t count_max = -1;      // -1: no limit
  bool drops = false;               // the letters are marked as done, and not sent
  std::string target_topic;         // empty: the topic that each letter names
  bool validate_only = false;       // nothing changes, and the answer is the one that the request would get
  std::int64_t validate_from = -1;  // with validate_only: letters below this offset count as done
  std::int32_t timeout_ms = 4000;
  // Not empty: only these letters, rising.
  std::vector<std::int64_t> offsets = {};
  // A letter that INVALID_RECORD_STATE would refuse stays open, and the request goes on. So does a letter whose topic,
  // subscription or original is deleted.
  bool passes_followers = false;
  bool with_expired = false;  // a job whose ttl is over goes back too, without a ttl
  // The jobs go back without their steps.
  bool from_start = false;

  friend bool operator==(const RedriveDeadLettersRequest&, const RedriveDeadLettersRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("end_offset", end_offset);
    v("count_max", count_max);
    v("drops", drops);
    v("target_topic", target_topic);
    v("validate_only", validate_only);
    v("validate_from", validate_from);
    v("timeout_ms", timeout_ms);
    v.tagged("offsets", offsets, 0, since(0));
    v.tagged("passes_followers", passes_followers, 5, since(0));
    v.tagged("with_expired", with_expired, 7, since(0));
    v.tagged("from_start", from_start, 10, since(0));
  }
};

struct RedriveDeadLettersResponse {
  // REQUEST_TIMED_OUT and NOT_LEADER_OR_FOLLOWER: ask again. Letters may be done beyond those that are counted.
  // These refuse the letter at refused_offset; the letters before it are done:
  //   INVALID_TOPIC_EXCEPTION      it names no topic, or an internal one
  //   UNKNOWN_TOPIC_OR_PARTITION   its target or origin does not exist
  //   TOPIC_AUTHORIZATION_FAILED   a right for its target or origin is missing
  //   RESOURCE_NOT_FOUND           it only points to its record, which is deleted
  //   GROUP_ID_NOT_FOUND           its subscription is deleted
  //   INVALID_RECORD               it has no key, and the target is compacted; or its steps are damaged
  //   INVALID_RECORD_STATE         its ttl is over, its unique id is taken, or it follows a batch that its target lacks
  //   MESSAGE_TOO_LARGE            it exceeds max.message.bytes of the target
  //   POLICY_VIOLATION             too many letters that are done lie between open ones
  ErrorCode error_code = ErrorCode::kNone;
  std::string error_message;         // for people; may be empty
  std::int64_t refused_offset = -1;  // -1: the error is not about a letter
  std::int64_t count = 0;  // letters that this request has dropped, or that their targets have committed
  std::int64_t next_offset = -1;  // the request has taken all its letters below; -1: not known
  // With passes_followers, these letters below next_offset stay open. The text is about the first.
  std::vector<std::int64_t> kept = {};
  std::string why_kept = {};
  std::vector<std::int64_t> expired = {};  // these stay open too, because their ttl is over

  friend bool operator==(const RedriveDeadLettersResponse&, const RedriveDeadLettersResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("refused_offset", refused_offset);
    v("count", count);
    v("next_offset", next_offset);
    v.tagged("kept", kept, 5, since(0));
    v.tagged("why_kept", why_kept, 6, since(0));
    v.tagged("expired", expired, 7, since(0));
  }
};

}  // namespace kontiki::kafka

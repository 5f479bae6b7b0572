// Facts: the state of a queue's single jobs beside the windows of its groups. All kinds have the same form, so backups and
// mirrors carry them without knowing their meaning. Both requests have version 0 and go to the partition's leader.
//
// ListFacts (Kontiki's API key 32053) gives one page. It takes the right to read the topic.
// SetFacts (32054) restores a page, after SetUnfinished. It takes the right to alter the topic's settings, and may be repeated.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka {

// The kinds. docs/format/backup.md has their rows.
inline constexpr std::string_view kCancelledFacts = "cancelled";
inline constexpr std::string_view kOutcomeFacts = "outcomes";  // all are in one page
inline constexpr std::string_view kErrorFacts = "errors";
inline constexpr std::string_view kIdFacts = "ids";
// The text of a row has the bytes of encode_steps(). An imported page deletes no step.
inline constexpr std::string_view kStepFacts = "steps";
// A row has the open calls of a parent, or ties a child job to its call. Only brokers read its text.
inline constexpr std::string_view kCallFacts = "calls";
inline constexpr std::string_view kChildFacts = "children";
// These three need feature level 13, and their texts are binary.
constexpr bool is_kind_of_steps(std::string_view kind) {
  return kind == kStepFacts || kind == kCallFacts || kind == kChildFacts;
}
// In these two, the text of a row is the name of a batch, and BatchFactNumber gives the places of its numbers.
inline constexpr std::string_view kMemberFacts = "members";
inline constexpr std::string_view kFollowerFacts = "followers";
enum BatchFactNumber : std::uint8_t {
  // It is 1 for a job that is not accepted, also if it is unfinished. With When::kFailed it is 1 only for a dead job.
  kFactHasFailed,
  kFactWhen,
  // The log had this end when a redriven or merged job had replaced the row's jobs. It is 0 if none has.
  // A partition with a lower end takes it as 0.
  kFactReplacedAt,
  // Newer batches have higher ones.
  kFactBatchNumber,
  kBatchFactNumbers,
};

struct JobFact {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  // None of them is an offset, except kFactReplacedAt.
  std::vector<std::int64_t> numbers = {};
  Slice text = {};
  // Members that have returned lie so many offsets behind their first adds.
  std::int64_t moved_by = 0;

  friend bool operator==(const JobFact&, const JobFact&) = default;
  template <class V>
  void fields(V& v) {
    v("first_offset", first_offset);
    v("last_offset", last_offset);
    v("numbers", numbers);
    v("text", text);
    v.tagged("moved_by", moved_by, 0, since(0));
  }
};

// All facts of one kind about the jobs from from_offset to before end_offset.
struct FactPage {
  static constexpr std::size_t kUsualRows = 1000;
  static constexpr std::size_t kRowsMax = 10'000;

  std::string kind = {};
  std::int64_t from_offset = 0;
  std::int64_t end_offset = 0;
  std::vector<JobFact> rows = {};  // by first_offset

  friend bool operator==(const FactPage&, const FactPage&) = default;
  template <class V>
  void fields(V& v) {
    v("kind", kind);
    v("from_offset", from_offset);
    v("end_offset", end_offset);
    v("rows", rows);
  }
};

struct ListFactsRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  std::string kind = {};
  std::int64_t from_offset = 0;
  std::int64_t end_offset = 0;    // a full page ends earlier
  std::int64_t known_digest = 0;  // a page with this digest comes without its rows
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const ListFactsRequest&, const ListFactsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("kind", kind);
    v("from_offset", from_offset);
    v("end_offset", end_offset);
    v("known_digest", known_digest);
    v("timeout_ms", timeout_ms);
  }
};

struct ListFactsResponse {
  ErrorCode error_code = ErrorCode::kNone;  // INVALID_REQUEST: an unknown kind, or no offsets
  FactPage page = {};
  std::int64_t digest = 0;  // of the rows; never 0

  friend bool operator==(const ListFactsResponse&, const ListFactsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("page", page);
    v("digest", digest);
  }
};

struct SetFactsRequest {
  std::string topic = {};
  std::int32_t partition = 0;
  FactPage page = {};
  std::int32_t timeout_ms = 4000;

  friend bool operator==(const SetFactsRequest&, const SetFactsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("topic", topic);
    v("partition", partition);
    v("page", page);
    v("timeout_ms", timeout_ms);
  }
};

struct SetFactsResponse {
  // INVALID_REQUEST: a row does not fit its kind or its page. POLICY_VIOLATION: the topic is a mirror's copy.
  ErrorCode error_code = ErrorCode::kNone;

  friend bool operator==(const SetFactsResponse&, const SetFactsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
  }
};

}  // namespace kontiki::kafka

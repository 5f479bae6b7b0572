// The headers by which a job joins a batch, or follows one. Pure. See docs/design/jobs.md.
#pragma once

#include "model/ids.h"
#include "model/record_headers.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki {

inline constexpr std::string_view kBatchHeader = "x-opt-batch";
inline constexpr std::string_view kAfterHeader = "x-opt-after";
inline constexpr std::string_view kWhenHeader = "x-opt-when";
// With the value "true", the queue also takes a follower whose batch has no members.
inline constexpr std::string_view kMayBeEmptyHeader = "x-opt-may-be-empty";
// A redrive or a merge gives this header to a member or a follower that it brings back. See returned_mark().
inline constexpr std::string_view kReturnedHeader = "__batch.returned";
// The libraries give this header to the first job of a flow that has a name. Its value is that name.
inline constexpr std::string_view kBeginsFlowHeader = "kontiki-begins-flow";
// The libraries give this header to the jobs of a flow's last step. It has the flow's on_failure job, as the JSON of an add.
inline constexpr std::string_view kOnFailureHeader = "kontiki-on-failure";
// A redrive gives this header to the on_failure job that it adds again.
inline constexpr std::string_view kAddedAgainHeader = "__batch.again";

inline constexpr std::size_t kBatchNameBytesMax = 256;
inline constexpr std::string_view kReasonOfDeadFollower = "a member of its batch has failed";
inline constexpr std::string_view kMistakeOfKeyedFollower =
    "in an ordered queue, a later job would overtake a job that has a key and follows a batch or a step: "
    "add the steps as plain jobs, which run in their order, or allow it with keeps_place=false";

// The outcome of a batch after which its follower runs. The numbers are stored.
enum class When : std::uint8_t { kAccepted = 0, kFailed = 1, kEnded = 2 };
inline constexpr std::string_view kWhenForms = "accepted, failed or ended";
std::optional<When> parse_when(std::string_view text);
std::string_view when_text(When when);

bool is_batch_name(std::string_view name);
// The steps of a flow are the batches FLOW/1, FLOW/2 and so on.
bool is_step_of(std::string_view flow, std::string_view batch);
// The flow of which the batch is a step. It is empty for any other batch.
std::string_view flow_of_step(std::string_view batch);
// The header kReturnedHeader is none of these.
inline bool is_batch_header(std::string_view name) {
  return name == kBatchHeader || name == kAfterHeader || name == kWhenHeader;
}

// The fields of a job, as its producer gave them. They point into bytes that must outlive them.
struct JobBatchFields {
  std::optional<std::string_view> batch = {};
  std::optional<std::string_view> after = {};
  std::optional<std::string_view> when = {};
  // It means nothing without `after`.
  bool may_be_empty = false;

  // Of several headers with one name the last counts. A header without a value counts as empty.
  static JobBatchFields of(const RecordBatchView::Record& record);
  bool is_empty() const { return !batch && !after && !when; }
  // Returns a sentence for the producer if the fields are wrong, or do not fit together.
  // The sentence puts `prefix` before the name of each field, such as "x-opt-" or "--".
  std::optional<std::string> mistake(bool has_delay, std::string_view prefix = {}) const;

  // The value of kReturnedHeader for a job with these fields that had this offset before. Clients pass headers on, so
  // the value holds only for a job with the same batches.
  std::string returned_mark(Offset earlier) const;
  std::optional<Offset> offset_in_mark(std::string_view mark) const;
};

}  // namespace kontiki

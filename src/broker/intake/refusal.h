// Refusal: why a partition does not take a batch, and which records are the cause. A plain value.
#pragma once

#include "kafka/error.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace kontiki::broker::intake {

struct Refusal {
  // The answer has a bound, because a small batch can unpack to millions of records. This one is above the batches
  // of usual producers.
  static constexpr std::size_t kRecordsMax = 20'000;
  static constexpr std::size_t kMessagesMax = 1'000;  // further records share `message`

  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  // The records that the producer must mend, by their place, with the mistake of each. Empty if the batch as a whole
  // is refused.
  std::map<std::int32_t, std::optional<std::string>> records = {};
  std::string note = {};  // for the broker's log, if the operator should know
  std::optional<std::uint64_t> missed_schemas =
      {};  // as in Facts; then it holds only if the metadata is current
};

// Collects the records that fail a check. The first one gives the refusal its error and its message.
class BadRecords {
 public:
  void add(std::int32_t place, kafka::ErrorCode error, std::optional<std::string> mistake);
  void add(Refusal more);  // of another check; a record keeps its first mistake
  bool is_empty() const { return refusal_.records.empty(); }
  std::optional<Refusal> refusal() &&;  // none if no record was added

 private:
  Refusal refusal_;
};

}  // namespace kontiki::broker::intake

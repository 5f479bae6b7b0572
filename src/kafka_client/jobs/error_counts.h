// ErrorCounts: counts jobs or dead letters by their error, or by its pattern. A plain value.
//
// Bounded: beyond kRowsMax rows, the rarer half is forgotten. So a frequent error shows behind any number of rare ones,
// although its count may then be too low.
#pragma once

#include "kafka_client/jobs/queue_jobs.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

class ErrorCounts {
 public:
  static constexpr std::size_t kRowsMax = 10'000;
  static constexpr std::size_t kExamplesMax = 3;
  enum class By : std::uint8_t { kError, kPattern };

  struct Row {
    std::string origin = {};  // the topic that a dead letter comes from
    std::string text = {};    // the error; or the pattern, if the errors differ
    std::string first_error = {};
    std::int64_t count = 0;
    std::vector<JobPlace> examples = {};
    // As the filter error_like, this chooses the errors of the group.
    std::string pattern = {};
    // This is the error_place() of one of the errors.
    std::string place = {};
  };

  explicit ErrorCounts(By by) : by_(by) {}

  void add(const std::string& error, std::int64_t count, const std::string& origin = {},
           std::optional<JobPlace> example = {}, std::string_view place = {});
  // Counts by pattern are folded (error_folding.h).
  std::vector<Row> most_frequent(std::size_t rows_max = kRowsMax) const;  // the most frequent first

 private:
  using Key = std::pair<std::string, std::string>;  // the origin, and the error or its pattern
  Key key_of(const std::string& origin, const std::string& error) const;

  By by_;
  std::map<Key, Row> rows_;  // Invariant: at most kRowsMax.
};

}  // namespace kontiki::kafka_client

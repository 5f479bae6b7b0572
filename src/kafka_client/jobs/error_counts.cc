#include "kafka_client/jobs/error_counts.h"

#include "base/check.h"
#include "kafka_client/jobs/error_folding.h"
#include "kafka_client/jobs/error_pattern.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <tuple>

namespace kontiki::kafka_client {
namespace {

using ErrorRows = std::vector<ErrorCounts::Row>;

void keep_most_frequent(ErrorRows& rows, std::size_t rows_max) {
  std::ranges::sort(rows, [](const ErrorCounts::Row& a, const ErrorCounts::Row& b) {
    return std::tie(b.count, a.origin, a.text) < std::tie(a.count, b.origin, b.text);
  });
  rows.resize(std::min(rows.size(), rows_max));
}

void fold_rows(ErrorRows& rows) {
  std::vector<PlacedError> errors;
  errors.reserve(rows.size());
  for (const ErrorCounts::Row& row : rows) errors.push_back({row.first_error, row.place});
  for (const FoldedErrors& fold : fold_errors(errors)) {
    ErrorCounts::Row& all = rows[fold.members.front()];
    all.text = all.pattern = fold.pattern;
    for (const std::size_t member : std::span(fold.members).subspan(1)) {
      all.count += std::exchange(rows[member].count, 0);
      for (const JobPlace& example : rows[member].examples)
        if (all.examples.size() < ErrorCounts::kExamplesMax) all.examples.push_back(example);
    }
  }
  std::erase_if(rows, [](const ErrorCounts::Row& row) { return row.count == 0; });
}

}  // namespace

ErrorCounts::Key ErrorCounts::key_of(const std::string& origin, const std::string& error) const {
  return {origin, by_ == By::kPattern ? error_pattern(error) : error};
}

void ErrorCounts::add(const std::string& error, std::int64_t count, const std::string& origin,
                      std::optional<JobPlace> example, std::string_view place) {
  const Key key = key_of(origin, error);
  if (rows_.size() == kRowsMax && !rows_.contains(key)) {
    ErrorRows kept;
    kept.reserve(rows_.size());
    for (auto& [known, one] : rows_) kept.push_back(std::move(one));
    keep_most_frequent(kept, kRowsMax / 2);
    rows_.clear();
    for (const Row& one : kept) rows_[key_of(one.origin, one.first_error)] = one;
  }
  Row& row = rows_[key];
  CHECK(rows_.size() <= kRowsMax, "the counts of errors are bounded");
  if (row.count == 0) row = {.origin = origin, .text = error, .first_error = error};
  // A filter would read such an error as a folded pattern, and so take the errors of other rows.
  if (error != row.first_error || error.contains(kAnyErrorText)) row.text = key.second;
  row.count += count;
  if (row.place.empty()) row.place = place;
  if (example && row.examples.size() < kExamplesMax) row.examples.push_back(*example);
}

std::vector<ErrorCounts::Row> ErrorCounts::most_frequent(std::size_t rows_max) const {
  std::map<std::string_view, ErrorRows> by_origin;
  for (const auto& [key, row] : rows_) by_origin[row.origin].push_back(row);
  ErrorRows rows;
  for (auto& [origin, some] : by_origin) {
    if (by_ == By::kPattern) fold_rows(some);
    std::ranges::move(some, std::back_inserter(rows));
  }
  keep_most_frequent(rows, rows_max);
  for (Row& row : rows)
    if (row.pattern.empty()) row.pattern = error_pattern(row.first_error);
  return rows;
}

}  // namespace kontiki::kafka_client

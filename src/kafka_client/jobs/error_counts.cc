#include "kafka_client/jobs/error_counts.h"

#include "base/check.h"
#include "kafka_client/jobs/error_pattern.h"

#include <algorithm>
#include <tuple>

namespace kontiki::kafka_client {

ErrorCounts::Key ErrorCounts::key_of(const std::string& origin, const std::string& error) const {
  return {origin, by_ == By::kPattern ? error_pattern(error) : error};
}

void ErrorCounts::add(const std::string& error, std::int64_t count, const std::string& origin,
                      std::optional<JobPlace> example) {
  const Key key = key_of(origin, error);
  if (rows_.size() == kRowsMax && !rows_.contains(key)) {
    const std::vector<Row> kept = most_frequent(kRowsMax / 2);
    rows_.clear();
    for (const Row& one : kept) rows_[key_of(one.origin, one.first_error)] = one;
  }
  Row& row = rows_[key];
  CHECK(rows_.size() <= kRowsMax, "the counts of errors are bounded");
  if (row.count == 0) row = {.origin = origin, .text = error, .first_error = error};
  if (error != row.first_error) row.text = key.second;
  row.count += count;
  if (example && row.examples.size() < kExamplesMax) row.examples.push_back(*example);
}

std::vector<ErrorCounts::Row> ErrorCounts::most_frequent(std::size_t rows_max) const {
  std::vector<const Row*> order;
  order.reserve(rows_.size());
  for (const auto& [key, row] : rows_) order.push_back(&row);
  std::ranges::sort(order, [](const Row* a, const Row* b) {
    return std::tie(b->count, a->origin, a->text) < std::tie(a->count, b->origin, b->text);
  });
  std::vector<Row> rows(std::min(order.size(), rows_max));
  for (std::size_t i = 0; i < rows.size(); ++i) rows[i] = *order[i];
  return rows;
}

}  // namespace kontiki::kafka_client

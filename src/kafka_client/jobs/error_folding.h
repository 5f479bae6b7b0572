// Folding joins the patterns of errors that differ only in a host, a file or a name. Pure. See docs/design/jobs.md.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

struct PlacedError {
  std::string_view error;
  // See error_place().
  std::string_view place;
};
struct FoldedErrors {
  std::string pattern = {};
  // These are the indexes of all errors that the pattern matches. No error is in two folds.
  std::vector<std::size_t> members = {};
};

// No two of the errors have the same pattern.
std::vector<FoldedErrors> fold_errors(std::span<const PlacedError> errors);
bool matches_folded(std::string_view folded, std::string_view pattern);

}  // namespace kontiki::kafka_client

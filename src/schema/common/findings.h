// Findings: the state of one comparison of a reader's schema with a writer's. It collects the reasons, remembers the
// pairs of types that were compared, and throws a Fault when the work passes its bounds.
#pragma once

#include "schema/common/fault.h"

#include <functional>
#include <map>
#include <tuple>

namespace kontiki::schema {

class Findings {
 public:
  using Check = std::function<void()>;
  using Pair =
      std::tuple<const void*, const void*, unsigned>;  // the number tells different checks of a pair apart

  Findings(Direction direction, Policy policy) : direction_(direction), policy_(policy) {}

  bool is_lenient() const { return policy_ == Policy::kLenient; }
  // Counts one step, and more if it handles a long text.
  void step(std::size_t bytes = 0) { steps_.spend(1 + bytes / 64); }
  // In `reason`, {reader} and {writer} become "the new schema" and "the old schema". {0} and {1} are the arguments.
  void fail(std::string_view reason, std::string_view first = {}, std::string_view second = {});
  // Failures of `check` belong to this field.
  void at(std::string_view field, const Check& check);
  // Tries `check`, and reports nothing.
  bool holds(const Check& check);
  // Runs `check` unless its result is known. A pair that is under way counts as compatible, which ends recursion.
  void once(const Pair& pair, const Check& check);

  std::vector<std::string> take() { return std::move(lines_); }

 private:
  enum class Known : std::uint8_t { kHolds, kFailedInTrial, kReported };

  const Direction direction_;
  const Policy policy_;
  Allowance steps_{kStepsMax, "steps"};
  std::size_t depth_ = 0;
  std::size_t failures_ = 0;  // of the innermost trial, if there is one
  bool is_trial_ = false;
  std::vector<std::string_view> path_;
  std::vector<std::string> lines_;
  std::map<Pair, Known> known_;
  std::vector<Pair> assumed_;  // Invariant: the pairs that are kHolds, in the order in which they began
};

}  // namespace kontiki::schema

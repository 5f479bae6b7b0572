#include "schema/common/findings.h"

#include "base/printable.h"

#include <algorithm>
#include <utility>

namespace kontiki::schema {

void Findings::fail(std::string_view reason, std::string_view first, std::string_view second) {
  constexpr std::size_t kLinesMax = 20;
  constexpr std::size_t kFieldsShown = 12;
  step(first.size() + second.size());
  ++failures_;
  if (is_trial_ || lines_.size() >= kLinesMax) return;
  std::string line = path_.empty() ? "(top level)" : path_.size() > kFieldsShown ? ".." : "";
  for (std::size_t i = path_.size() - std::min(path_.size(), kFieldsShown); i < path_.size(); ++i)
    line.append(line.empty() || path_[i] == "[]" ? "" : ".").append(printable(short_text(path_[i], 200)));
  const bool is_backward = direction_ == Direction::kBackward;
  const std::string_view reader = is_backward ? "the new schema" : "the old schema";
  const std::string_view writer = is_backward ? "the old schema" : "the new schema";
  line.append(": ").append(fmt::format(fmt::runtime(reason), first, second, fmt::arg("reader", reader),
                                       fmt::arg("writer", writer)));
  step(line.size());
  if (std::ranges::count(lines_, line) == 0) lines_.push_back(std::move(line));
}

void Findings::at(std::string_view field, const Check& check) {
  step(field.size());
  path_.push_back(field);
  check();
  path_.pop_back();
}

bool Findings::holds(const Check& check) {
  step();
  const bool was_trial = std::exchange(is_trial_, true);
  const std::size_t before = std::exchange(failures_, 0);
  check();
  is_trial_ = was_trial;
  return std::exchange(failures_, before) == 0;
}

void Findings::once(const Pair& pair, const Check& check) {
  step();
  if (is_trial_ && failures_ > 0) return;
  const auto [entry, is_new] = known_.emplace(pair, Known::kHolds);
  if (!is_new && entry->second == Known::kHolds) return;
  if (!is_new && (is_trial_ || entry->second == Known::kReported)) {
    ++failures_;
    return;
  }
  step(sizeof(*entry) * 4);
  Allowance(kComparedDepthMax, "types within each other").spend(++depth_);
  entry->second = Known::kHolds;
  const std::size_t before = failures_;
  const std::size_t mark = assumed_.size();
  assumed_.push_back(pair);
  check();
  --depth_;
  if (failures_ == before) return;
  // The pairs that held meanwhile may have relied on this one.
  for (; assumed_.size() > mark; assumed_.pop_back()) known_.erase(assumed_.back());
  known_[pair] = is_trial_ ? Known::kFailedInTrial : Known::kReported;
}

}  // namespace kontiki::schema

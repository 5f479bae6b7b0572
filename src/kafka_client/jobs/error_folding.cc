#include "kafka_client/jobs/error_folding.h"

#include "kafka_client/jobs/error_pattern.h"
#include "model/error_line.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// A fold needs so many patterns. A word that fewer patterns of its class have is rare.
constexpr std::size_t kFoldedPatternsMin = 8;
constexpr std::size_t kFoldsMax = 50;
constexpr std::size_t kTellingWordsMin = 2;
constexpr std::string_view kBetweenErrorWords = " \t'\"`()[]{}<>,;:=|";

// The counts are by class and word.
using ErrorWordCounts = std::map<std::pair<std::string_view, std::string_view>, std::size_t>;

std::vector<std::string_view> words_of_pattern(std::string_view pattern) {
  std::vector<std::string_view> words;
  for (std::size_t at = 0; (at = pattern.find_first_not_of(kBetweenErrorWords, at)) != std::string_view::npos;
       at += words.back().size())
    words.push_back(pattern.substr(at, pattern.find_first_of(kBetweenErrorWords, at) - at));
  return words;
}

// The length of a rare word moves the cut of a long error. So the words between the two change as well.
std::string without_rare_words(const CutPattern& pattern, const ErrorWordCounts& counts) {
  const std::string_view text = pattern.text, kind = error_class(text);
  const std::vector<std::string_view> words = words_of_pattern(text);
  const auto start_of = [text](std::string_view word) {
    return static_cast<std::size_t>(word.data() - text.data());
  };
  const auto is_rare = [&](std::string_view word) { return counts.at({kind, word}) < kFoldedPatternsMin; };
  std::size_t moving_from = pattern.cut, moving_to = pattern.cut;
  for (const std::string_view word : words)
    if (pattern.cut != std::string::npos && is_rare(word)) {
      moving_from = std::min(moving_from, start_of(word));
      moving_to = std::max(moving_to, start_of(word));
    }
  std::string folded;
  std::size_t end = 0;
  for (const std::string_view word : words) {
    const std::size_t start = start_of(word);
    // The only numbers in a pattern are status codes.
    const bool stays = start < kind.size() || word.find_first_of("0123456789") != std::string_view::npos ||
                       (!is_rare(word) && (start < moving_from || start > moving_to));
    if (stays || !folded.ends_with(kAnyErrorText))
      folded.append(text.substr(end, start - end)).append(stays ? word : kAnyErrorText);
    end = start + word.size();
  }
  return folded.append(text.substr(end));
}

// "UserNotFound: <...>" is one cause only if one place in the code raises it.
bool is_one_cause(const FoldedErrors& fold, std::span<const PlacedError> errors) {
  const std::string_view pattern = fold.pattern, kind = error_class(pattern);
  std::size_t telling = 0;
  for (const std::string_view word : words_of_pattern(pattern.substr(kind.size())))
    if (word.find_first_not_of(".*") != std::string_view::npos) ++telling;
  std::set<std::string_view> places;
  for (const std::size_t member : fold.members)
    if (!errors[member].place.empty()) places.insert(errors[member].place);
  return telling >= kTellingWordsMin || (!kind.empty() && places.size() == 1);
}

}  // namespace

bool matches_folded(std::string_view folded, std::string_view pattern) {
  std::size_t any = folded.find(kAnyErrorText);
  if (any == std::string_view::npos || !pattern.starts_with(folded.substr(0, any))) return false;
  for (; any != std::string_view::npos; any = folded.find(kAnyErrorText)) {
    const std::size_t at = pattern.find(folded.substr(0, any));
    if (at == std::string_view::npos) return false;
    pattern.remove_prefix(at + any);
    folded.remove_prefix(any + kAnyErrorText.size());
  }
  return pattern.ends_with(folded);
}

std::vector<FoldedErrors> fold_errors(std::span<const PlacedError> errors) {
  if (errors.size() < kFoldedPatternsMin) return {};
  std::vector<CutPattern> patterns;
  patterns.reserve(errors.size());
  for (const PlacedError& one : errors) patterns.push_back(cut_error_pattern(one.error));
  ErrorWordCounts counts;
  for (const CutPattern& pattern : patterns) {
    const std::vector<std::string_view> words = words_of_pattern(pattern.text);
    for (const std::string_view word : std::set<std::string_view>(words.begin(), words.end()))
      ++counts[{error_class(pattern.text), word}];
  }
  std::map<std::string, std::size_t> votes;
  for (const CutPattern& pattern : patterns) ++votes[without_rare_words(pattern, counts)];
  std::vector<std::pair<std::size_t, std::string_view>> candidates;
  for (const auto& [folded, count] : votes)
    if (count >= kFoldedPatternsMin) candidates.emplace_back(count, folded);
  std::ranges::sort(candidates, std::ranges::greater());
  candidates.resize(std::min(candidates.size(), kFoldsMax));

  // A group's Cancel button sends its pattern, so that must match no error of another group.
  std::vector<FoldedErrors> folds;
  std::set<std::size_t> taken;
  for (const auto& [count, folded] : candidates) {
    FoldedErrors fold{.pattern = std::string(folded)};
    for (std::size_t i = 0; i < patterns.size(); ++i)
      if (matches_folded(folded, patterns[i].text)) fold.members.push_back(i);
    const bool overlaps = std::ranges::any_of(fold.members, [&](std::size_t i) { return taken.contains(i); });
    if (overlaps || !is_one_cause(fold, errors)) continue;
    taken.insert(fold.members.begin(), fold.members.end());
    folds.push_back(std::move(fold));
  }
  return folds;
}

}  // namespace kontiki::kafka_client

#include "kafka_client/jobs/misspelled_queue.h"

#include "base/edit_distance.h"
#include "kafka_client/jobs/queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <vector>

namespace kontiki::kafka_client {
namespace {

// Shorter words are close by chance: "a" and "b", or "logs" and "jobs".
constexpr std::size_t kLettersForOneSlip = 3;
constexpr std::size_t kLettersForTwoSlips = 8;

// A name in lower case, without its separators.
struct SpelledName {
  explicit SpelledName(std::string_view name) {
    bool is_in_number = false;
    for (const char one : name) {
      const auto byte = static_cast<unsigned char>(one);
      const bool is_digit = std::isdigit(byte) != 0;
      if (is_digit && !is_in_number) numbers.emplace_back();
      if (is_digit) numbers.back() += one;
      is_in_number = is_digit;
      if (std::isalpha(byte) != 0) letters += static_cast<char>(std::tolower(byte));
    }
  }
  std::string letters;
  std::vector<std::string> numbers;
};

}  // namespace

bool is_slip_for(std::string_view typed, std::string_view name) {
  const SpelledName given(typed);
  const SpelledName meant(name);
  const bool has_other_numbers = given.numbers != meant.numbers;
  if (given.letters == meant.letters) return !has_other_numbers;
  const auto [shorter, longer] = std::minmax({given.letters.size(), meant.letters.size()});
  const std::size_t slips_max = longer >= kLettersForTwoSlips ? 2 : longer >= kLettersForOneSlip ? 1 : 0;
  if (longer - shorter > slips_max) return false;
  const std::size_t distance = edit_distance(given.letters, meant.letters);
  const bool is_swap = distance == 2 && std::ranges::is_permutation(given.letters, meant.letters);
  return (is_swap ? 1 : distance) + (has_other_numbers ? 1 : 0) <= slips_max;
}

Task<> refuse_misspelled_queue(Client& client, const std::string& missing) {
  const std::vector<TopicRef> topics = co_await client.all_topics();
  // Another writer may have created the topic meanwhile.
  if (std::ranges::any_of(topics, [&missing](const TopicRef& one) { return one->name == missing; }))
    co_return;
  for (const TopicRef& topic : topics) {
    const std::string name = topic->name.value_or("");
    if (!is_slip_for(missing, name)) continue;
    const Task<Queue> finding = find_queue(client, name);
    const Outcome<Queue> queue = co_await attempt(finding);
    if (!queue && queue.error().passes()) co_await unexpected(queue.error());
    if (queue)
      co_await refuse(
          Code::kNoTopic,
          fmt::format("The topic '{0}' does not exist. Did you mean the queue '{1}'? If not, create the "
                      "topic with `kontiki topic create {0}`.",
                      missing, name));
  }
}

}  // namespace kontiki::kafka_client

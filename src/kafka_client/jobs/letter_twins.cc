#include "kafka_client/jobs/letter_twins.h"

#include "kafka/job_headers.h"
#include "kafka_client/jobs/new_group.h"

#include <fmt/format.h>

#include <functional>
#include <map>
#include <unordered_set>

namespace kontiki::kafka_client {

Task<std::string> twins_warning(Client& client, const std::string& topic, const LetterChoice& choice) {
  constexpr std::size_t kLettersMax = 100'000;
  Letters letters(client, topic, choice);
  co_await letters.open();
  const std::int64_t until_us = client.loop().now_us() + kSecondUs;
  std::unordered_set<std::size_t> seen;
  std::map<std::string, std::int64_t> twins_by_origin;
  for (std::size_t count = 0;
       !letters.is_over() && count < kLettersMax && client.loop().now_us() < until_us;) {
    const std::vector<Letters::Letter> some = co_await letters.read();
    count += some.size();
    for (const Letters::Letter& letter : some)
      for (const auto& [name, id] : letter.record->headers)
        if (id && name == kafka::kUniqueIdHeader &&
            !seen.insert(std::hash<std::string>()(fmt::format("{} {}", letter.facts.topic, *id))).second)
          ++twins_by_origin[letter.facts.topic];
  }
  std::int64_t twins = 0;
  for (const auto& of_origin : twins_by_origin) {
    const auto reading = rules_of_topic(client, of_origin.first);
    const auto rules = co_await attempt(reading);
    if (!rules || (*rules && (*rules)->drops_repeats())) twins += of_origin.second;
  }
  if (twins == 0) co_return "";
  co_return fmt::format(
      "{} of the letters repeat the unique id of an earlier one. Each becomes a job, and they may run at the same time.",
      twins);
}

}  // namespace kontiki::kafka_client

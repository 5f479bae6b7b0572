#include "kafka_client/jobs/earlier_moves.h"

#include "kafka/messages/describe_ties.h"
#include "kafka_client/jobs/share_records.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

// Each takes a connection.
constexpr std::size_t kSourcesAtOnce = 8;

Task<bool> ask_for_moves(Client& client, const std::string& topic, const std::string& group, bool has_results,
                         std::int64_t until_us) {
  const TopicRef found = co_await client.topic(topic);
  const auto partitions = partitions_of(*found);
  const std::int64_t left_ms =
      std::max<std::int64_t>((until_us - client.loop().now_us()) / kMillisecondUs, 1);
  const kafka::DescribeShareRecordsRequest request{.group_id = group,
                                                   .topics = {},
                                                   .ranges_max = 0,
                                                   .moves_wait_ms = static_cast<std::int32_t>(left_ms),
                                                   .awaits_results = has_results};
  const ShareRecords answers = co_await describe_share_records(client, request, partitions);
  bool have_arrived = true;
  for (const auto& one : answers) {
    co_await check(one.second.error_code, "wait for dead letters");
    have_arrived = have_arrived && !one.second.has_late_moves;
  }
  co_return have_arrived;
}

}  // namespace

Task<bool> await_moves_from(Client& client, const std::string& topic, const std::string& group,
                            MoveWait wait) {
  const std::int64_t wait_us = wait.us.value_or(client.patience_us() / 2);
  const std::int64_t until_us = client.loop().now_us() + wait_us;
  auto step = [&] { return ask_for_moves(client, topic, group, wait.has_results, until_us); };
  const Task<bool> asking = client.insist(step, wait_us);
  const Outcome<bool> answer = co_await attempt(asking);
  if (answer) co_return *answer;
  co_return answer.error().code == Code::kForbidden || answer.error().code == Code::kNoTopic;
}

Task<bool> await_letters_to(Client& client, const std::string& target,
                            const std::optional<std::string>& origin) {
  if (!co_await client.is_kontiki()) co_return true;
  const std::int64_t until_us = client.loop().now_us() + client.patience_us() / 2;
  kafka::DescribeTiesRequest request{.wants_letter_sources = true};
  request.topics.push_back(target);
  auto step = [&] { return client.ask_any(request); };
  const kafka::DescribeTiesResponse response = co_await client.insist(step);
  co_await check(response.error_code, "find the sources of dead letters");
  std::vector<kafka::LetterSource> sources;
  if (!response.topics.empty()) sources = response.topics.front().letter_sources;
  std::erase_if(sources, [&](const kafka::LetterSource& one) { return origin && one.topic != *origin; });
  bool have_arrived = true;
  std::deque<Task<bool>> waits;
  for (auto next = sources.begin(); next != sources.end() || !waits.empty(); waits.pop_front()) {
    for (; next != sources.end() && waits.size() < kSourcesAtOnce; ++next) {
      const MoveWait wait{.us = until_us - client.loop().now_us()};
      waits.push_back(await_moves_from(client, next->topic, next->group, wait));
    }
    const bool has_all = co_await waits.front();
    have_arrived = have_arrived && has_all;
  }
  co_return have_arrived;
}

}  // namespace kontiki::kafka_client

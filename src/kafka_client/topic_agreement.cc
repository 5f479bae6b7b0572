#include "kafka_client/topic_agreement.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

constexpr std::int64_t kAgreementUs = kSecondUs;
constexpr std::int64_t kAgreementLookUs = 5 * kMillisecondUs;

Task<bool> do_agree(Client& client, const std::vector<std::int32_t>& brokers, const std::string& topic) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->emplace_back().name = topic;
  std::vector<Task<kafka::MetadataResponse>> questions;
  questions.reserve(brokers.size());
  for (const std::int32_t node : brokers) questions.push_back(client.call(node, request));
  std::set<std::pair<Uuid, std::size_t>> views;
  for (const auto& question : questions) {
    const auto answer = co_await attempt(question);
    if (!answer) continue;
    for (const auto& known : answer->topics) views.emplace(known.topic_id, known.partitions.size());
  }
  co_return views.size() <= 1;
}

Task<> look_until_agreed(Client& client, const std::string& topic, Signal& ended) {
  const auto listing = client.running_brokers();
  const auto brokers = co_await attempt(listing);
  while (brokers && brokers->size() > 1) {
    const bool is_agreed = co_await do_agree(client, *brokers, topic);
    if (is_agreed) break;
    co_await client.loop().pause(kAgreementLookUs);
  }
  ended.notify();
}

}  // namespace

Task<> await_agreement(Client& client, const std::string& topic) {
  Signal ended(client.loop());
  const Task<bool> waiting = ended.wait_until(client.loop().now_us() + kAgreementUs);
  const Task<> looking = look_until_agreed(client, topic, ended);
  co_await waiting;
}

}  // namespace kontiki::kafka_client

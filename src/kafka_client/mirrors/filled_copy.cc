#include "kafka_client/mirrors/filled_copy.h"

#include "base/crc32c.h"
#include "kafka/messages/copy_records.h"
#include "kafka/messages/copy_topics.h"
#include "kafka/sourceless_mirror.h"
#include "kafka_client/mirrors/mirrors.h"
#include "kafka_client/offsets.h"
#include "kafka_client/topic_agreement.h"
#include "metadata/types.h"
#include "sasl/crypto.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using FillingMirror = std::optional<kafka::MirrorsResponse::Mirror>;

constexpr std::int64_t kFillingPatienceUs = 5 * kMinuteUs;

std::string filling_mirror_name(const std::string& topic) {
  constexpr std::size_t kNameBytesMax = 200;
  if (topic.size() <= kNameBytesMax) return std::string(kafka::kRestoreMirrorPrefix) + topic;
  return fmt::format("{}{}-{:08x}", kafka::kRestoreMirrorPrefix, topic.substr(0, kNameBytesMax),
                     crc32c(as_bytes(topic)));
}

Task<FillingMirror> ask_filling_mirror(Client& client, const kafka::MirrorsRequest& request) {
  const std::string action = fmt::format("use the restore's mirror '{}'", request.name);
  auto step = [&]() -> Task<FillingMirror> {
    auto response = co_await client.ask_any(request, Wait(request.timeout_ms));
    if (response.error_code == kafka::ErrorCode::kResourceNotFound) co_return FillingMirror();
    co_await check(response.error_code, action, response.error_message);
    if (response.mirrors.empty()) co_return FillingMirror();
    co_return FillingMirror(std::move(response.mirrors.front()));
  };
  FillingMirror found = co_await client.insist(step);
  if (found && found->from != kafka::kNoMirrorSource)
    co_await refuse(Code::kConflict,
                    fmt::format("A restore needs the name of the mirror '{}'. Delete that mirror, or give "
                                "the topic another name with --as.",
                                request.name));
  co_return found;
}

Task<FillingMirror> find_filling_mirror(Client& client, const std::string& topic) {
  kafka::MirrorsRequest listing;
  listing.name = filling_mirror_name(topic);
  co_return co_await ask_filling_mirror(client, listing);
}

bool is_still_filling(const kafka::MirrorsResponse::Mirror& mirror) {
  return static_cast<metadata::MirrorPhase>(mirror.phase) != metadata::MirrorPhase::kPromoted;
}

// Each partition's end at its promotion. It is 0 in a topic that was never a copy.
Task<Offsets> cuts_of_copy(Client& client, const std::string& name) {
  const TopicRef topic = co_await client.current_topic(name);
  const std::vector<TopicPartition> partitions = partitions_of(*topic);
  Offsets cuts;
  auto step = [&] {
    return complete_offsets(client, partitions, kafka::kPromotionTimestamp, Isolation::kCommitted, cuts);
  };
  co_await client.insist(step, kMinuteUs);
  co_return cuts;
}

Task<Uuid> open_filling_mirror(Client& client, const std::string& topic) {
  const FillingMirror present = co_await find_filling_mirror(client, topic);
  if (present && is_still_filling(*present)) co_return present->id;
  kafka::MirrorsRequest request;
  request.action = kafka::MirrorsRequest::kCreate;
  request.name = filling_mirror_name(topic);
  // An earlier run has promoted it, and its topic was deleted since.
  if (present) co_await delete_mirror(client, request.name);
  request.from = std::string(kafka::kNoMirrorSource);
  request.copies_schemas = 0;
  const std::string random = sasl::random_bytes(request.id.bytes.size());
  std::memcpy(request.id.bytes.data(), random.data(), request.id.bytes.size());
  co_await ask_filling_mirror(client, request);
  co_return request.id;
}

}  // namespace

Task<CopyStage> stage_of_copy(Client& client, const WantedCopy& wanted) {
  const FillingMirror mirror = co_await find_filling_mirror(client, wanted.topic);
  if (mirror && !mirror->copies.empty()) {
    if (mirror->copies.front().source_topic_id != wanted.source_id)
      co_await refuse(Code::kConflict,
                      fmt::format("Topic '{0}' is left from an incomplete restore of other objects. Delete "
                                  "it with `kontiki topic delete {0}`, and run the restore again.",
                                  wanted.topic));
    co_return is_still_filling(*mirror) ? CopyStage::kFilling : CopyStage::kPromoted;
  }
  const Offsets cuts = co_await cuts_of_copy(client, wanted.topic);
  const bool is_promoted = std::ranges::all_of(cuts, [](const auto& one) { return one.second > 0; });
  co_return is_promoted ? CopyStage::kPromoted : CopyStage::kNone;
}

Task<Uuid> open_copy(Client& client, const WantedCopy& wanted) {
  kafka::CopyTopicsRequest request;
  request.mirror_id = co_await open_filling_mirror(client, wanted.topic);
  kafka::CopyTopicsRequest::Topic& copy = request.topics.emplace_back();
  copy.name = wanted.topic;
  copy.source_topic_id = wanted.source_id;
  copy.partitions = wanted.partitions;
  for (const auto& [name, value] : wanted.settings) copy.configs.push_back({name, value});
  const std::string action = fmt::format("create topic '{}'", wanted.topic);
  auto step = [&]() -> Task<> {
    const auto response = co_await client.ask_any(request, Wait(request.timeout_ms));
    const auto* answer = co_await only_entry(response.topics);
    // This broker may not know the new mirror yet.
    const bool is_early = answer->error_code == kafka::ErrorCode::kResourceNotFound;
    co_await check(is_early ? kafka::ErrorCode::kRequestTimedOut : answer->error_code, action,
                   answer->error_message);
    if (!answer->left_out.empty())
      co_await refuse(Code::kConflict, fmt::format("The brokers refuse these settings of topic '{}': {}.",
                                                   wanted.topic, fmt::join(answer->left_out, ", ")));
  };
  co_await client.insist(step);
  co_await await_agreement(client, wanted.topic);
  const TopicRef topic = co_await client.current_topic(wanted.topic);
  co_return topic->topic_id;
}

Task<std::int64_t> append_to_copy(Client& client, const CopiedPart& part) {
  kafka::CopyRecordsRequest request;
  request.partitions.push_back({part.topic_id, part.at.partition, part.end, part.start, part.batches, {}});
  const std::string action =
      fmt::format("write partition {} of topic '{}'", part.at.partition, part.at.topic);
  auto step = [&]() -> Task<std::int64_t> {
    const auto response = co_await client.call_leader(part.at, request, Wait(request.timeout_ms));
    const auto* answer = co_await only_entry(response.partitions);
    co_await check(answer->error_code, action, answer->error_message);
    co_return answer->end_offset;
  };
  co_return co_await client.insist(step, kFillingPatienceUs);
}

Task<> close_copy(Client& client, const WantedCopy& wanted) {
  const FillingMirror mirror = co_await find_filling_mirror(client, wanted.topic);
  if (!mirror) co_return;
  kafka::MirrorsRequest request;
  request.action = kafka::MirrorsRequest::kForcePromotion;
  request.name = mirror->name;
  const FillingMirror forced = co_await ask_filling_mirror(client, request);
  const WantedPromotion promotion{mirror->name, "", true};
  co_await await_promotion(client, promotion, forced.value_or(*mirror).attempt, client.patience_us());
  co_await cuts_of_copy(client, wanted.topic);
  co_await delete_mirror(client, mirror->name);
}

}  // namespace kontiki::kafka_client

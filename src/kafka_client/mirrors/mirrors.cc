#include "kafka_client/mirrors/mirrors.h"

#include "kafka/messages/list_offsets.h"
#include "kafka/sourceless_mirror.h"
#include "kafka_client/mirrors/inspection.h"
#include "kafka_client/network_dialer.h"
#include "kafka_client/offsets.h"
#include "metadata/types.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using kafka::MirrorsRequest;
using StoredMirrors = std::vector<kafka::MirrorsResponse::Mirror>;

constexpr std::int64_t kMirrorPollUs = 100 * kMillisecondUs;
constexpr std::int64_t kFirstContactUs = 25 * kSecondUs;

// Each action may be repeated.
Task<StoredMirrors> ask_mirrors(Client& client, const MirrorsRequest& request, std::string_view verb) {
  const std::string action =
      request.name.empty() ? "list the mirrors" : fmt::format("{} the mirror '{}'", verb, request.name);
  bool has_asked = false;
  auto step = [&]() -> Task<StoredMirrors> {
    const bool is_repeat = std::exchange(has_asked, true);
    const Wait wait(request.action == MirrorsRequest::kList ? 0 : request.timeout_ms);
    auto response = co_await client.ask_any(request, wait);
    const bool is_missing = response.error_code == kafka::ErrorCode::kResourceNotFound;
    if (is_missing && is_repeat && request.action == MirrorsRequest::kDelete) co_return StoredMirrors();
    if (is_missing)
      co_await refuse(Code::kNotFound, fmt::format("The mirror '{}' does not exist.", request.name));
    co_await check(response.error_code, action, response.error_message);
    co_return std::move(response.mirrors);
  };
  co_return co_await client.insist(step);
}

Outcome<MirrorsRequest> mirror_change_request(std::int8_t action, const std::string& name,
                                              const MirrorChange& change) {
  MirrorsRequest request{.action = action,
                         .name = name,
                         .topics = change.topics,
                         .bytes_per_second = change.bytes_per_second,
                         .exclude = change.exclude};
  if (change.copies_schemas) request.copies_schemas = *change.copies_schemas ? 1 : 0;
  if (change.from) {
    request.from.emplace();
    for (const env::Address& address : parse_brokers(*change.from))
      *request.from += (request.from->empty() ? "" : ",") + address.text();
    if (request.from->empty() || *request.from == kafka::kNoMirrorSource)
      return refuse(Code::kBadRequest, "The source must be HOST:PORT,..., such as kafka1:9092,kafka2:9092.");
  }
  if (!change.access) return request;
  auto secret = secret_of(*change.access);
  if (!secret) return unexpected(secret.error());
  if (secret->size() > kafka::kTextBytesMax)
    request.long_secret = Slice::copy_of(*secret);
  else
    request.secret = std::move(*secret);
  return request;
}

// While the metadata's leader changes, there is no steward or more than one.
Task<StoredMirrors> list_at_steward(Client& client, const std::string& name,
                                    const std::vector<std::int32_t>& stewards) {
  const MirrorsRequest listing{.name = name};
  if (stewards.size() == 1) {
    const auto asking = client.call(stewards.front(), listing);
    auto answer = co_await attempt(asking);
    if (answer && answer->error_code == kafka::ErrorCode::kNone) co_return std::move(answer->mirrors);
  }
  co_return co_await ask_mirrors(client, listing, "show");
}

// A broker that does not answer leaves the lag of its partitions unknown. The copies are listed last, and by the broker that
// makes them. An earlier list could lack copies that the progress counts as made, and their lag would be left out.
Task<std::vector<MirrorStatus>> read_mirror_status(Client& client, const std::string& name) {
  const MirrorsRequest naming{.name = name, .lists_copies = false};
  StoredMirrors stored = co_await ask_mirrors(client, naming, "show");
  std::vector<MirrorStatus> all;
  if (stored.empty()) co_return all;
  const std::vector<std::int32_t> brokers = co_await client.running_brokers();
  const kafka::MirrorProgressRequest request{name};
  std::vector<Task<kafka::MirrorProgressResponse>> asking;
  asking.reserve(brokers.size());
  for (const std::int32_t broker : brokers) asking.push_back(client.call(broker, request));
  std::vector<kafka::MirrorProgressResponse::Mirror> told;
  std::vector<std::int32_t> stewards;
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    auto response = co_await attempt(asking[i]);
    if (!response) continue;
    if (std::ranges::any_of(response->mirrors, [](const auto& one) { return !one.state.empty(); }))
      stewards.push_back(brokers[i]);
    std::ranges::move(response->mirrors, std::back_inserter(told));
  }
  stored = co_await list_at_steward(client, name, stewards);
  for (auto& mirror : stored) all.push_back(joined_status(std::move(mirror), told));
  co_return all;
}

bool is_promoted_mirror(const kafka::MirrorsResponse::Mirror& mirror) {
  return static_cast<metadata::MirrorPhase>(mirror.phase) == metadata::MirrorPhase::kPromoted;
}

// The listing of a partial promotion has only its copies.
bool shows_promotion(const kafka::MirrorsResponse::Mirror& mirror) {
  return is_promoted_mirror(mirror) ||
         ((!mirror.copies.empty() || mirror.hides_topics) &&
          std::ranges::all_of(mirror.copies, &kafka::MirrorsResponse::Copy::is_promoted));
}

Task<> try_source(Client& client, const MirrorsRequest& change) {
  const MirrorsRequest listing{.name = change.name, .lists_copies = false};
  const StoredMirrors listed = co_await ask_mirrors(client, listing, "change");
  const auto* stored = co_await only_entry(listed);
  // The broker refuses these changes, unless the addresses stay the same.
  if (is_promoted_mirror(*stored) || (stored->has_secret && !change.secret && change.long_secret.empty()))
    co_return;
  const kafka::InspectSourceRequest request{
      .action = kafka::InspectSourceRequest::kTrySettings,
      .name = change.name,
      .from = change.from.value_or(""),
      .secret = change.secret ? Slice::copy_of(*change.secret) : change.long_secret};
  const Inspection tried = co_await inspect_source(client, request, "try the new settings");
  if (is_blocked(tried))
    co_await refuse(
        Code::kConflict,
        fmt::format("The mirror '{}' stays as it was. {} A forced change is stored without a try.",
                    change.name, tried.lines.back().message));
}

// A broker that lags would still refuse a write. One that does not answer takes none.
Task<> await_promoted_brokers(Client& client, const MirrorsRequest& listing) {
  const std::int64_t until_us = client.loop().now_us() + client.patience_us();
  const auto brokers = co_await client.running_brokers();
  for (const std::int32_t broker : brokers)
    while (client.loop().now_us() < until_us) {
      const auto asking = client.call(broker, listing);
      const auto answer = co_await attempt(asking);
      if (!answer || std::ranges::all_of(answer->mirrors, shows_promotion)) break;
      co_await client.loop().pause(kMirrorPollUs / 10);
    }
}

}  // namespace

Task<MirrorStatus> create_mirror(Client& client, const std::string& name, const MirrorChange& change) {
  MirrorsRequest request = co_await mirror_change_request(MirrorsRequest::kCreate, name, change);
  std::memcpy(request.id.bytes.data(), sasl::random_bytes(request.id.bytes.size()).data(),
              request.id.bytes.size());
  co_await client.require_kontiki("use mirrors");
  co_await ask_mirrors(client, request, "create");
  const std::int64_t until_us = client.loop().now_us() + kFirstContactUs;
  MirrorStatus status;
  do {
    co_await client.loop().pause(kMirrorPollUs);
    status = co_await describe_mirror(client, name);
  } while (status.state == kafka::mirror_state::kStarting && client.loop().now_us() < until_us);
  // A mirror without the source's id has no copies.
  if (!is_mirror_trouble(status.state) || !status.stored.source_cluster_id.empty()) co_return status;
  const MirrorsRequest removal{.action = MirrorsRequest::kDelete, .name = name, .id = request.id};
  co_await ask_mirrors(client, removal, "delete");
  const bool is_away = status.state == kafka::mirror_state::kSourceAway;
  const Problem failure(is_away ? Code::kUnavailable : Code::kConflict,
                        fmt::format("The mirror '{}' is not created. {}", name, status.reason));
  co_await unexpected(failure);
  co_return status;
}

Task<> alter_mirror(Client& client, const std::string& name, const MirrorChange& change) {
  const MirrorsRequest request = co_await mirror_change_request(MirrorsRequest::kAlter, name, change);
  co_await client.require_kontiki("use mirrors");
  if (!change.is_forced && (change.from || change.access)) co_await try_source(client, request);
  co_await ask_mirrors(client, request, "change");
}

Task<> delete_mirror(Client& client, const std::string& name) {
  const MirrorsRequest request{.action = MirrorsRequest::kDelete, .name = name};
  co_await client.require_kontiki("use mirrors");
  co_await ask_mirrors(client, request, "delete");
}

Task<std::vector<MirrorStatus>> list_mirrors(Client& client) {
  const std::string all;
  co_await client.require_kontiki("use mirrors");
  co_return co_await read_mirror_status(client, all);
}

Task<MirrorStatus> describe_mirror(Client& client, const std::string& name) {
  co_await client.require_kontiki("use mirrors");
  const std::vector<MirrorStatus> found = co_await read_mirror_status(client, name);
  const MirrorStatus* only = co_await only_entry(found);
  co_return *only;
}

Task<std::string> recopy_warning(Client& client, const std::string& topic) {
  co_await client.require_kontiki("use mirrors");
  const MirrorsRequest listing{};
  const StoredMirrors stored = co_await ask_mirrors(client, listing, "show");
  for (const auto& mirror : stored)
    for (const auto& copy : mirror.copies)
      if (copy.topic == topic && copy.is_promoted && !is_promoted_mirror(mirror))
        co_return fmt::format(
            "The mirror '{0}' copies {1} again while the source has it, unless `kontiki mirror alter {0} "
            "--exclude` names it.",
            mirror.name, topic);
  co_return "";
}

Task<> add_cuts(Client& client, MirrorStatus& status) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : status.topics)
    for (std::int32_t number = 0; topic.state == kafka::mirror_state::kPromoted && number < topic.partitions;
         ++number)
      partitions.push_back({topic.name, number});
  if (partitions.empty()) co_return;
  const Offsets cuts = co_await known_offsets_at(client, partitions, kafka::kPromotionTimestamp);
  for (const TopicPartition& at : partitions)
    std::ranges::lower_bound(status.topics, at.topic, {}, &MirrorStatus::Topic::name)
        ->cut.push_back(offset_in(cuts, at));
}

Task<std::vector<kafka::MirrorsResponse::Copy>> copies_of(Client& client, const WantedPromotion& wanted) {
  const MirrorsRequest listing{.name = wanted.name, .only = wanted.only};
  const StoredMirrors listed = co_await ask_mirrors(client, listing, "show");
  const auto* mirror = co_await only_entry(listed);
  co_return mirror->copies;
}

Task<std::int64_t> begin_promotion(Client& client, const WantedPromotion& wanted) {
  const MirrorsRequest request{
      .action = wanted.is_forced ? MirrorsRequest::kForcePromotion : MirrorsRequest::kPromote,
      .name = wanted.name,
      .only = wanted.only};
  co_await client.require_kontiki("use mirrors");
  // The next run of the restore would take a promoted topic for complete.
  if (wanted.name.starts_with(kafka::kRestoreMirrorPrefix)) {
    const MirrorsRequest listing{.name = wanted.name};
    const StoredMirrors listed = co_await ask_mirrors(client, listing, "promote");
    const auto* stored = co_await only_entry(listed);
    if (stored->from == kafka::kNoMirrorSource)
      co_await refuse(
          Code::kConflict,
          fmt::format("The mirror '{}' belongs to an incomplete `kontiki restore --bucket`. Run that "
                      "command again. To give up, delete the topic and then the mirror.",
                      wanted.name));
  }
  const StoredMirrors changed = co_await ask_mirrors(client, request, "promote");
  const auto* mirror = co_await only_entry(changed);
  co_return mirror->attempt;
}

Task<bool> await_promotion(Client& client, const WantedPromotion& wanted, std::int64_t promotion,
                           std::int64_t patience_us) {
  const MirrorsRequest listing{
      .name = wanted.name, .lists_copies = !wanted.only.empty(), .only = wanted.only};
  const std::int64_t until_us = client.loop().now_us() + patience_us;
  while (true) {
    const StoredMirrors listed = co_await ask_mirrors(client, listing, "promote");
    const auto* mirror = co_await only_entry(listed);
    if (is_promoted_mirror(*mirror) || wanted.is_forced) break;
    const bool runs =
        static_cast<metadata::MirrorPhase>(mirror->phase) == metadata::MirrorPhase::kPromoting &&
        mirror->only == wanted.only;
    if (!runs && mirror->attempt >= promotion) {
      if (mirror->attempt == promotion ? !wanted.only.empty() && mirror->refusal.empty()
                                       : shows_promotion(*mirror) && !mirror->hides_topics)
        break;
      const std::string reason =
          mirror->refusal.empty() ? "Another promotion has followed this one. Try again." : mirror->refusal;
      const bool matches_nothing = !wanted.only.empty() && mirror->copies.empty() && !mirror->hides_topics;
      co_await refuse(Code::kConflict,
                      fmt::format("The mirror '{}' is not promoted. {}{}", wanted.name, reason,
                                  matches_nothing ? "" : " A forced promotion takes what has arrived."));
    }
    if (client.loop().now_us() >= until_us) co_return false;
    co_await client.loop().pause(kMirrorPollUs);
  }
  co_await await_promoted_brokers(client, listing);
  co_return true;
}

}  // namespace kontiki::kafka_client

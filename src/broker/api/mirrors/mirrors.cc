// Mirrors (API key 32032): lists, creates, changes, promotes and deletes mirrors. Any broker takes it.

#include "kafka/messages/mirrors.h"

#include "base/limits.h"
#include "base/utf8.h"
#include "broker/admin/admin_error.h"
#include "broker/admin/admin_timeout.h"
#include "broker/admin/topic_pattern.h"
#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"
#include "env/network.h"
#include "metadata/names.h"
#include "metadata/schemas/registry.h"

#include <fmt/format.h>

#include <map>
#include <ranges>
#include <re2/re2.h>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using kafka::MirrorsRequest;
using kafka::MirrorsResponse;

constexpr std::size_t kMirrorRefusalBytesMax = 2000;

static_assert(MirrorsRequest::kCreate == std::to_underlying(metadata::ChangeMirror::Step::kCreate) &&
              MirrorsRequest::kRefusePromotion ==
                  std::to_underlying(metadata::ChangeMirror::Step::kRefusePromotion));

std::vector<MirrorsResponse::Mirror> listed_mirrors(const metadata::Cluster& cluster, const std::string& only,
                                                    bool lists_copies, const std::string& topics) {
  std::vector<MirrorsResponse::Mirror> shown;
  std::map<Uuid, std::size_t> places;
  for (const auto& [name, mirror] : cluster.mirrors()) {
    if (!only.empty() && name != only) continue;
    places[mirror.id] = shown.size();
    shown.push_back({name,
                     mirror.id,
                     mirror.from,
                     mirror.topics,
                     !mirror.secret.empty(),
                     mirror.source_cluster_id,
                     mirror.bytes_per_second,
                     mirror.created_ms,
                     static_cast<std::int8_t>(mirror.phase),
                     mirror.attempt,
                     mirror.refusal,
                     {},
                     mirror.exclude,
                     mirror.only});
    shown.back().omits_schemas = !cluster.registry().is_copied_by(mirror.id);
  }
  if (!lists_copies || shown.empty()) return shown;
  const re2::RE2 expression(topics, re2::RE2::Quiet);
  for (const auto& [name, topic] : cluster.topics()) {
    const auto place = topic.copy ? places.find(topic.copy->mirror) : places.end();
    if (place == places.end() || (!topics.empty() && !re2::RE2::FullMatch(name, expression))) continue;
    const metadata::Copy& copy = *topic.copy;
    shown[place->second].copies.push_back(
        {name, topic.id, copy.source_id, static_cast<std::int32_t>(topic.partitions.size()), copy.stop,
         copy.stop_reason, copy.is_promoted,
         std::vector(copy.stopped_partitions.begin(), copy.stopped_partitions.end())});
  }
  return shown;
}

// A forced promotion has no puller to name its copies.
AdminResult<std::vector<TopicId>> copies_to_force(const metadata::Cluster& cluster,
                                                  const MirrorsRequest& request) {
  std::vector<TopicId> ids;
  for (const auto& mirror : listed_mirrors(cluster, request.name, true, request.only))
    for (const auto& copy : mirror.copies) ids.push_back(copy.topic_id);
  if (!ids.empty()) return ids;
  std::vector<std::string> names;
  for (const auto& mirror : listed_mirrors(cluster, request.name, true, ""))
    for (const auto& copy : mirror.copies) names.push_back(copy.topic);
  return refused(ErrorCode::kPolicyViolation,
                 unmatched_pattern("--topics", request.only, names).value_or(""));
}

AdminResult<void> check_mirror_source(const MirrorsRequest& request) {
  constexpr ErrorCode kInvalid = ErrorCode::kInvalidRequest;
  if (request.from) {
    if (request.from->empty() || request.from->size() > limits::kMetadataTextBytesMax)
      return refused(kInvalid,
                     "A mirror needs some addresses of its source, such as kafka1:9092,kafka2:9092.");
    for (const auto part : std::views::split(*request.from, ','))
      if (const auto address = env::parse_address(std::string(part.begin(), part.end())); !address)
        return refused(kInvalid, fmt::format("An address of the source is not valid: {}.", address.error()));
  }
  for (const std::string& pattern : {request.topics.value_or(""), request.exclude.value_or(""), request.only})
    if (auto checked = check_topic_pattern(pattern); !checked) return checked;
  if (request.secret && request.secret->size() > metadata::kMirrorSecretBytesMax)
    return refused(kInvalid, fmt::format("The client's settings and their files may have {} KiB together.",
                                         metadata::kMirrorSecretBytesMax >> 10));
  return {};
}

AdminResult<metadata::ChangeMirror> plan_mirror_change(ShardContext& shard, MirrorsRequest request) {
  if (request.action < MirrorsRequest::kCreate || request.action > MirrorsRequest::kRefusePromotion)
    return refused(ErrorCode::kInvalidRequest, fmt::format("There is no action {}.", request.action));
  const bool creates = request.action == MirrorsRequest::kCreate;
  if (creates && !metadata::is_valid_topic_name(request.name))
    return refused(ErrorCode::kInvalidRequest,
                   "The name of a mirror is 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'.");
  if (!request.long_secret.empty()) request.secret = request.long_secret.text();
  std::optional<bool> copies_schemas;
  if (request.copies_schemas >= 0) copies_schemas = request.copies_schemas > 0;
  if (copies_schemas && !creates && request.action != MirrorsRequest::kAlter)
    return refused(ErrorCode::kInvalidRequest, "This action does not take copies_schemas.");
  if (creates && !request.from) request.from = "";
  if (auto checked = check_mirror_source(request); !checked) return unexpected(checked.error());
  const auto known = shard.cluster().mirrors().find(request.name);
  if (!creates && known == shard.cluster().mirrors().end())
    return unexpected(explain(metadata::Error::kUnknownMirror));
  // The stored login would otherwise go to a host that its owner has not named.
  if (!creates && request.from && *request.from != known->second.from && !known->second.secret.empty() &&
      !request.secret)
    return refused(ErrorCode::kInvalidRequest, "With other addresses, give the client's settings again.");
  if (request.action == MirrorsRequest::kPromote &&
      known->second.phase == metadata::MirrorPhase::kPromoting && known->second.only != request.only)
    return refused(ErrorCode::kPolicyViolation, "A promotion of other topics is running. Wait for its end.");
  if (request.action == MirrorsRequest::kForcePromotion && !request.only.empty()) {
    auto ids = copies_to_force(shard.cluster(), request);
    if (!ids) return unexpected(ids.error());
    request.promoted = std::move(*ids);
  }
  if (request.id.is_zero()) request.id = creates ? Uuid::random(shard.prng()) : known->second.id;
  return metadata::ChangeMirror{.step = static_cast<metadata::ChangeMirror::Step>(request.action),
                                .name = std::move(request.name),
                                .id = request.id,
                                .from = std::move(request.from),
                                .topics = std::move(request.topics),
                                .secret = std::move(request.secret),
                                .source_cluster_id = std::move(request.source_cluster_id),
                                .bytes_per_second = request.bytes_per_second,
                                .now_ms = shard.clock().wall_ms(),
                                .attempt = request.attempt,
                                .refusal = short_text(request.refusal, kMirrorRefusalBytesMax),
                                .exclude = std::move(request.exclude),
                                .only = std::move(request.only),
                                .promoted = std::move(request.promoted),
                                .copies_schemas = copies_schemas};
}

AdminError explain_for_mirror(const SubmitResult& result) {
  if (result && result->error == metadata::Error::kIsCopy)
    return {ErrorCode::kPolicyViolation,
            "The mirror has copies, which would stay read-only. Promote it first, if need be with --force."};
  if (result && result->error == metadata::Error::kNotAsExpected)
    return {ErrorCode::kInvalidUpdateVersion, "This attempt to promote the mirror is over."};
  return explain(result, ClusterLimit::kMirrors);
}

}  // namespace

void handle(const RequestContext& context, MirrorsRequest request, Respond<MirrorsResponse> respond) {
  ShardContext& shard = context.shard;
  const bool lists = request.action == MirrorsRequest::kList;
  auto answer = [&shard, name = request.name, topics = request.only,
                 lists_copies = lists && request.lists_copies,
                 to = std::move(respond)](const AdminError& error) mutable {
    shard.count_error(error.code);
    MirrorsResponse response{error.code, error.message};
    if (error.code == ErrorCode::kNone)
      response.mirrors = listed_mirrors(shard.cluster(), name, lists_copies, topics);
    to(response);
  };
  if (lists) {
    if (const auto checked = check_topic_pattern(request.only); !checked) return answer(checked.error());
    const bool is_missing = !request.name.empty() && !shard.cluster().mirrors().contains(request.name);
    return answer(is_missing ? explain(metadata::Error::kUnknownMirror) : AdminError());
  }
  const std::int64_t timeout_us = admin_timeout_us(request.timeout_ms);
  auto command = plan_mirror_change(shard, std::move(request));
  if (!command) return answer(command.error());
  shard.submit(
      std::move(*command), timeout_us,
      [then = std::move(answer)](const SubmitResult& result) mutable { then(explain_for_mirror(result)); });
}

}  // namespace kontiki::broker

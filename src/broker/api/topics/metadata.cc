// Metadata (API key 3): the brokers, and topics with their partitions and leaders. A topic that a client only
// asks about may be created by that (auto.create.topics.enable); the answer then waits a moment for the topic
// and its leaders, and says LEADER_NOT_AVAILABLE, which clients retry, for what is not there yet.
//
// Many ask because a broker has just died. They are answered when its partitions have new leaders: who is
// sent back to the dead broker, or told of no leader, waits for a quarter of a second or longer before it
// asks again.
//
// A broker that is cut off from the majority ends the connection instead, unless it knows the leaders of all
// that was asked for; of no topics at all it knows nothing. That nobody leads, which is all that it could
// say, keeps clients from those who know better: librdkafka asks the broker that it used last, which is this
// one, again and again. A connection that ends makes any client turn to another broker.

#include "kafka/messages/metadata.h"

#include "base/utf8.h"
#include "broker/admin/topic_plan.h"
#include "broker/api/coordinators.h"
#include "broker/api/handlers.h"
#include "broker/api/topics/sender.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/metadata_check.h"
#include "broker/cluster/placement/elections.h"
#include "broker/cluster/placement/leader_wait.h"
#include "broker/shard/shard_context.h"
#include "metadata/names.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using AskedMetadata = kafka::MetadataRequest::Topic;
using ShownTopic = kafka::MetadataResponse::Topic;

// A client waits with everything else that it sent on the connection.
constexpr std::int64_t kTopicCreateWaitUs = 1'000'000;
constexpr std::int64_t kNewLeaderWaitUs = 1'000'000;
constexpr std::size_t kCreationsMax = 100;  // by one request
constexpr std::size_t kLoggedNameBytesMax = 256;

struct MetadataRun {
  ShardContext& shard;
  std::int16_t version;
  kafka::MetadataRequest request;
  Respond<kafka::MetadataResponse> respond;
  std::map<std::string, ErrorCode> refused;  // names that cannot be created
  std::vector<std::string> created;
  std::string sender;    // only if a topic is to be created
  std::size_t open = 1;  // creations under way, and one while they are being started
  bool may_lack_topics = false;
};
using SharedMetadataRun = std::shared_ptr<MetadataRun>;

bool wants_all(const MetadataRun& run) {
  return !run.request.topics || (run.version == 0 && run.request.topics->empty());
}
bool is_by_id(const AskedMetadata& asked) {
  return !asked.topic_id.is_zero();
}

// Each topic once, however often it is named: an answer is never larger than that for all topics.
std::vector<AskedMetadata> distinct(const std::vector<AskedMetadata>& asked) {
  std::set<std::pair<Uuid, std::string>> seen;
  std::vector<AskedMetadata> once;
  for (const auto& topic : asked)
    if (seen.emplace(topic.topic_id, topic.name.value_or("")).second) once.push_back(topic);
  return once;
}

const metadata::Topic* find_topic(const ClusterView& view, const AskedMetadata& asked) {
  return is_by_id(asked) ? view.cluster.topic(asked.topic_id) : view.cluster.topic(asked.name.value_or(""));
}

// Whether others may know what this broker cannot say. Only a broker that is cut off may also lack topics.
bool should_ask_others(const MetadataRun& run, const ClusterView& view) {
  const bool is_cut_off = view.is_cut_off();
  if (!is_cut_off && !run.shard.knows_less()) return false;
  const auto is_led = [&](const auto& topic) { return view.is_led(topic.second); };
  const auto is_known = [&](const AskedMetadata& asked) {
    const auto* topic = find_topic(view, asked);
    return topic == nullptr ? !is_cut_off : view.is_led(*topic);
  };
  const auto& topics = view.cluster.topics();
  if (wants_all(run)) return (is_cut_off && topics.empty()) || !std::ranges::all_of(topics, is_led);
  const auto& asked = *run.request.topics;
  return (is_cut_off && asked.empty()) || !std::ranges::all_of(asked, is_known);
}

ShownTopic failed(const AskedMetadata& asked, ErrorCode error) {
  ShownTopic shown;
  shown.error_code = error;
  shown.topic_id = asked.topic_id;
  shown.name = is_by_id(asked) ? std::nullopt : asked.name;
  shown.is_internal = shown.name && metadata::is_internal_topic(*shown.name);
  return shown;
}

bool may_create(const MetadataRun& run) {
  return run.request.allow_auto_topic_creation && run.shard.options().auto_create_topics;
}

ErrorCode why_missing(const MetadataRun& run, const AskedMetadata& asked) {
  if (is_by_id(asked)) return ErrorCode::kUnknownTopicId;
  if (!asked.name) return ErrorCode::kInvalidRequest;
  if (!metadata::is_valid_topic_name(*asked.name)) return ErrorCode::kInvalidTopicException;
  if (run.may_lack_topics) return ErrorCode::kLeaderNotAvailable;
  if (!may_create(run)) return ErrorCode::kUnknownTopicOrPartition;
  const auto refused = run.refused.find(*asked.name);
  return refused == run.refused.end() ? ErrorCode::kLeaderNotAvailable : refused->second;
}

// A stranded partition keeps its error, by which Kontiki's own clients see that the named broker does not lead.
ShownTopic show_known(const MetadataRun& run, const ClusterView& view, const metadata::Topic& topic) {
  ShownTopic shown = view.describe(topic);
  const auto& stranded = run.shard.stranded();
  for (std::size_t i = 0; i < shown.partitions.size() && !stranded.empty(); ++i) {
    const auto found = stranded.find(topic.partitions[i].log_id);
    if (found == stranded.end() || shown.partitions[i].leader_id >= 0 || !view.is_alive(found->second))
      continue;
    shown.partitions[i].leader_id = found->second.value;
    shown.partitions[i].isr_nodes.clear();
  }
  return shown;
}

ShownTopic show(const MetadataRun& run, const ClusterView& view, const AskedMetadata& asked) {
  const auto* topic = find_topic(view, asked);
  if (topic == nullptr) return failed(asked, why_missing(run, asked));
  return show_known(run, view, *topic);
}

kafka::MetadataResponse show_brokers(const ClusterView& view, metadata::Listener listener) {
  kafka::MetadataResponse response;
  for (const auto* node : view.brokers()) {
    auto& broker = response.brokers.emplace_back();
    broker.node_id = node->id.value;
    const auto [host, port] = node->endpoint(listener);
    broker.host = host;
    broker.port = port;
    if (!node->rack.empty()) broker.rack = node->rack;
  }
  response.cluster_id = view.cluster_id();
  response.controller_id = view.controller().value;
  return response;
}

void answer(const SharedMetadataRun& run) {
  if (!run->respond.wanted()) return;
  const auto view = view_of(run->shard);
  if (should_ask_others(*run, view)) return run->respond.close({});
  auto response = show_brokers(view, run->respond.listener());
  if (wants_all(*run)) {
    for (const auto& [name, topic] : view.cluster.topics())
      response.topics.push_back(show_known(*run, view, topic));
  } else {
    for (const auto& asked : *run->request.topics) response.topics.push_back(show(*run, view, asked));
  }
  for (auto& topic : response.topics) {
    run->shard.count_error(topic.error_code);
    if (run->request.include_topic_authorized_operations && topic.error_code == ErrorCode::kNone)
      topic.topic_authorized_operations = kTopicOperations;
  }
  if (run->request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = kClusterOperations;
  run->respond(response);
}

void answer_when_settled(const SharedMetadataRun& run) {
  if (wants_all(*run)) return when_settled(run->shard, std::nullopt, [run] { answer(run); });
  const auto view = view_of(run->shard);
  std::vector<TopicId> topics;
  for (const auto& asked : *run->request.topics)
    if (const auto* topic = find_topic(view, asked)) topics.push_back(topic->id);
  when_settled(run->shard, std::move(topics), [run] { answer(run); });
}

// Commands and the gateway take a missing topic for final.
void answer_without_creating(const SharedMetadataRun& run) {
  const auto is_missing = [&](const AskedMetadata& asked) {
    return !is_by_id(asked) && asked.name && run->shard.cluster().topic(*asked.name) == nullptr &&
           metadata::is_valid_topic_name(*asked.name);
  };
  if (!may_lack_metadata(run->shard) || std::ranges::none_of(*run->request.topics, is_missing))
    return answer_when_settled(run);
  check_metadata(run->shard, [run](bool is_current) {
    run->may_lack_topics = !is_current;
    answer_when_settled(run);
  });
}

void wait_for_leaders(const SharedMetadataRun& run) {
  std::vector<LogId> log_ids;
  for (const auto& name : run->created)
    if (const auto* topic = run->shard.cluster().topic(name); topic != nullptr)
      for (const auto& partition : topic->partitions) log_ids.push_back(partition.log_id);
  when_led(run->shard, std::move(log_ids), kNewLeaderWaitUs, [run] { answer_when_settled(run); });
}

void create_one_done(const SharedMetadataRun& run) {
  if (--run->open == 0) wait_for_leaders(run);
}

// Whatever may go away by itself (too few brokers so far, no leader of the metadata) is answered with an
// error that clients retry; the name being impossible is final.
void refuse(const SharedMetadataRun& run, const std::string& name, const AdminError& error) {
  if (error.code == ErrorCode::kNone || error.code == ErrorCode::kTopicAlreadyExists) return;
  run->refused[name] =
      error.code == ErrorCode::kInvalidTopicException ? error.code : ErrorCode::kLeaderNotAvailable;
  // Clients ask again and again.
  run->shard.to_shard(
      0, [name = short_text(name, kLoggedNameBytesMax), sender = run->sender, error](ShardContext& at) {
        RecentNames& logged = at.broker().controller().refused_topics().logged;
        if (logged.has(name, at.clock().monotonic_us())) return;
        logged.add(name, at.clock().monotonic_us());
        log_refused_creation(name, sender, error.message);
      });
}

void create_unless_barred(const SharedMetadataRun& run, metadata::CreateTopic command, bool is_barred) {
  const std::string name = command.name;
  if (is_barred) {
    run->refused[name] = ErrorCode::kUnknownTopicOrPartition;
    return create_one_done(run);
  }
  run->created.push_back(name);
  run->shard.submit(std::move(command), kTopicCreateWaitUs, [run, name](SubmitResult result) {
    refuse(run, name, explain(result));
    create_one_done(run);
  });
}

void create(const SharedMetadataRun& run, metadata::CreateTopic command) {
  ++run->open;
  run->shard.to_shard(0, [run = run, home = run->shard.number(),
                          command = std::move(command)](ShardContext& at) mutable {
    const bool is_barred =
        at.broker().controller().refused_topics().barred.has(command.name, at.clock().monotonic_us());
    at.to_shard(home, [run = std::move(run), command = std::move(command), is_barred](ShardContext&) mutable {
      create_unless_barred(run, std::move(command), is_barred);
    });
  });
}

// What is left over is created when the client asks again.
void create_missing(const SharedMetadataRun& run) {
  ShardContext& shard = run->shard;
  const auto view = view_of(shard);
  TopicPlanner planner(view, shard.options(), shard.prng());
  std::map<std::string, metadata::CreateTopic> commands;
  for (const auto& asked : *run->request.topics) {
    if (commands.size() >= kCreationsMax) break;
    if (is_by_id(asked) || !asked.name || shard.cluster().topic(*asked.name) != nullptr) continue;
    if (*asked.name == metadata::kGroupsTopic) {  // a monitoring tool may start before the first group
      ++run->open;
      ensure_coordinators(shard, metadata::kGroupsTopic, [run] { create_one_done(run); });
      continue;
    }
    auto plan = planner.create_default(*asked.name);
    if (plan)
      commands.emplace(*asked.name, std::move(*plan));
    else
      refuse(run, *asked.name, plan.error());
  }
  for (auto& [name, command] : commands) create(run, std::move(command));
  create_one_done(run);
}

}  // namespace

void handle(const RequestContext& context, kafka::MetadataRequest request,
            Respond<kafka::MetadataResponse> respond) {
  if (request.topics) request.topics = distinct(*request.topics);
  const auto run = std::make_shared<MetadataRun>(
      MetadataRun{context.shard, context.version(), std::move(request), std::move(respond), {}, {}, {}, 1});
  const bool is_waste = should_ask_others(*run, view_of(run->shard));  // to create anything
  if (wants_all(*run) || is_waste) return answer_when_settled(run);
  if (!may_create(*run)) return answer_without_creating(run);
  run->sender = sender_of(context);
  create_missing(run);
}

}  // namespace kontiki::broker

#include "broker/cluster/controller.h"

#include "base/log.h"
#include "broker/cluster/clocks/clock_watch.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/folder_age.h"
#include "broker/cluster/level_call.h"
#include "broker/cluster/placement/metadata_members.h"
#include "broker/replicas/usable_state.h"
#include "metadata/seeds.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using Status = CallStatus;

constexpr std::int64_t kRegisterTimeoutUs = 5'000'000;

// Not while a broker is back with another data folder that is not registered yet. A new group would be older
// than that registration, so its replica there would pass for one that has lost its data.
bool is_as_registered(ClusterNode& broker, NodeId id) {
  const metadata::Node* known = broker.shard(0).cluster().node(id);
  if (known == nullptr) return true;
  const auto folder = broker.node().folder_of(id);
  return !folder || *folder == known->incarnation;
}

Status propose(multiraft::Replica& replica, const Slice& command) {
  const multiraft::Proposal proposal{.kind = EntryKind::kCommand, .payload = command};
  const auto index = replica.propose({&proposal, 1});
  if (index) return Status::kTaken;
  return index.error() == multiraft::ProposeError::kBusy ? Status::kBusy : Status::kNotLeader;
}

bool changes_brokers(const metadata::PreparedEntry& entry) {
  if (!entry.command) return false;
  const metadata::CommandBody& body = entry.command->body;
  return std::holds_alternative<metadata::RegisterNode>(body) ||
         std::holds_alternative<metadata::RemoveNode>(body) ||
         std::holds_alternative<metadata::KeepSeeds>(body) ||
         std::holds_alternative<metadata::SetClusterId>(body);
}

// Null if the snapshot is damaged.
std::shared_ptr<const metadata::Cluster> cluster_of(const Slice& snapshot) {
  auto cluster = std::make_shared<metadata::Cluster>();
  if (!is_usable(cluster->restore(snapshot.bytes()), "The snapshot of the cluster's metadata"))
    return nullptr;
  return cluster;
}

}  // namespace

Controller::Controller(ClusterNode& broker)
    : broker_(broker),
      prng_(broker.options().seed ^ 0xC0117801),
      confirmations_(broker),
      access_guard_(broker) {}

Controller::~Controller() = default;

NodeId Controller::leader() const {
  const NodeId member = replica_ == nullptr ? kNoNode : replica_->leader();
  return member == kNoNode ? kNoNode : broker_.node().broker_of(member);
}

void Controller::begin(const metadata::Node& self) {
  registration_ = metadata::RegisterNode{self};
  broker_.follow_roster(ClusterNode::Metadata::kPerhapsOld);
  nodes_changed();
  register_node();
}

void Controller::stop() {
  stopped_ = true;
  broker_.shard(0).executor().cancel(std::exchange(retry_timer_, env::TimerId::kNone));
  for (auto& [token, waiting] : std::exchange(waiting_, {})) waiting.done(unexpected(SubmitError::kStopping));
  confirmations_.stop();
}

// ---- commands -------------------------------------------------------------------------------------------

void Controller::submit(const metadata::Command& command, std::int64_t timeout_us, SubmitDone done) {
  if (stopped_) return done(unexpected(SubmitError::kStopping));
  if (waiting_.size() + confirmations_.held() >= kCommandsMax) {
    broker_.shard(0).refusals().note(Bound::kMetadataChanges);
    return done(unexpected(SubmitError::kBusy));
  }
  const std::int64_t deadline_us = broker_.clock().monotonic_us() + timeout_us;
  Waiting& waiting = waiting_[command.token];
  CHECK(!waiting.done, "every command has a token of its own");
  waiting = {metadata::encode(command), deadline_us, 0, std::move(done),
             Confirmations::is_needed(command.body)};
  arm_retry();
  // A task of its own: the caller may be told from within apply(), where nothing may be proposed.
  broker_.shard(0).executor().post([this, token = command.token] {
    const auto at = waiting_.find(token);
    if (at != waiting_.end() && at->second.send_us == 0) send(token, at->second);
  });
}

void Controller::send(const Uuid& token, Waiting& waiting) {
  const std::int64_t lost_us = broker_.clock().monotonic_us() + kLostUs;
  if (replica_->is_leader()) {
    waiting.send_us = propose(*replica_, waiting.command) == Status::kTaken ? lost_us : 0;
    return;
  }
  const NodeId leader = this->leader();
  if (leader == kNoNode || leader == broker_.options().node_id) return;
  waiting.send_us = lost_us;
  check_level_of_leader(
      broker_.shard(0), leader, [this, leader, token, command = waiting.command](bool has_answered) {
        if (!has_answered || stopped_) return sent(token, false);
        ask_broker(broker_.shard(0), leader, ProposeCall{command},
                   [this, token](const CallResult<ProposeCall>& taken) { sent(token, taken.has_value()); });
      });
}

void Controller::sent(const Uuid& token, bool taken) {
  const auto at = waiting_.find(token);
  if (at != waiting_.end() && !taken) at->second.send_us = 0;
}

Status Controller::take(const Slice& command) {
  return stopped_ ? Status::kNotLeader : propose(*replica_, command);
}

void Controller::arm_retry() {
  if (retry_timer_ != env::TimerId::kNone || stopped_) return;
  retry_timer_ = broker_.shard(0).executor().schedule(kRetryUs, [this] {
    retry_timer_ = env::TimerId::kNone;
    resend();
    if (!waiting_.empty()) arm_retry();
  });
}

void Controller::resend() {
  const std::int64_t now = broker_.clock().monotonic_us();
  std::vector<Uuid> late;
  for (auto& [token, waiting] : waiting_) {
    if (waiting.deadline_us <= now)
      late.push_back(token);
    else if (waiting.send_us <= now)
      send(token, waiting);
  }
  std::sort(late.begin(), late.end());
  for (const Uuid& token : late) complete(token, unexpected(SubmitError::kTimedOut));
}

void Controller::complete(const Uuid& token, const SubmitResult& result) {
  auto ended = waiting_.extract(token);
  if (ended.empty()) return;
  Waiting& waiting = ended.mapped();
  // "The topic exists already" also tells a client that it can go on.
  const bool holds =
      result && (result->error == metadata::Error::kNone || result->error == metadata::Error::kTopicExists);
  if (!holds || !waiting.needs_confirmation) return waiting.done(result);
  confirmations_.hold(waiting.deadline_us,
                      [done = std::move(waiting.done), result]() mutable { done(result); });
}

// ---- the log --------------------------------------------------------------------------------------------

void Controller::apply(std::span<const Entry> entries) {
  ShardContext& own = broker_.shard(0);
  const auto prepared = std::make_shared<std::vector<metadata::PreparedEntry>>();
  for (const Entry& entry : entries) own.apply_metadata(prepared->emplace_back(own.cluster().prepare(entry)));
  for (std::size_t i = 1; i < broker_.shard_count(); ++i)
    own.to_shard(i, [prepared](ShardContext& shard) {
      for (const metadata::PreparedEntry& entry : *prepared) shard.apply_metadata(entry);
    });
  broker_.keep_cluster_id(own.cluster().cluster_id());

  const bool registers = std::ranges::any_of(*prepared, changes_brokers);
  if (registers) broker_.follow_roster(ClusterNode::Metadata::kPerhapsOld);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (entries[i].header.kind == EntryKind::kConfiguration) publish_quorum();
    const auto& command = (*prepared)[i].command;
    if (!command) continue;
    if (const auto outcome = own.cluster().outcome(command->token)) complete(command->token, *outcome);
  }
  confirmations_.metadata_applied();
  knows_brokers_ &= !registers;
  tell_node();
  if (registers) nodes_changed();
  if (replica_->is_leader()) take_in();
  open_shards();
}

void Controller::role_changed(const raft::RoleChange& change) {
  // Whatever was sent to the old leader may be lost; a second time does no harm.
  for (auto& [token, waiting] : waiting_) waiting.send_us = 0;
  publish_quorum();
  const bool is_alone = replica_ == nullptr || replica_->core().configuration().voters.size() == 1;
  if (change.role == raft::Role::kLeader && !is_alone)
    log(LogLevel::kInfo, "This broker leads the cluster's metadata now (term {}).", change.term.value);
  take_in();
  broker_.shard(0).executor().post([this] {
    if (!stopped_) resend();
  });
}

Slice Controller::snapshot() const {
  return broker_.shard(0).cluster().snapshot();
}

bool Controller::can_restore(const Slice& snapshot) const {
  return cluster_of(snapshot) != nullptr;
}

bool Controller::restore(const Slice& snapshot) {
  const auto restored = cluster_of(snapshot);
  if (restored == nullptr) return false;
  for (std::size_t i = 1; i < broker_.shard_count(); ++i)
    broker_.shard(0).to_shard(i, [restored](ShardContext& shard) { shard.restore_metadata(*restored); });
  broker_.shard(0).restore_metadata(*restored);
  broker_.keep_cluster_id(broker_.shard(0).cluster().cluster_id());
  knows_brokers_ = false;
  if (replica_ != nullptr) broker_.follow_roster(ClusterNode::Metadata::kPerhapsOld);
  nodes_changed();
  // Commands of ours may be among those that the snapshot stands for.
  std::vector<std::pair<Uuid, metadata::Outcome>> done;
  for (const auto& [token, waiting] : waiting_)
    if (const auto outcome = broker_.shard(0).cluster().outcome(token)) done.emplace_back(token, *outcome);
  for (const auto& [token, outcome] : done) complete(token, outcome);
  confirmations_.metadata_applied();
  open_shards();
  return true;
}

// It may have come with another configuration.
void Controller::log_start_moved(const LogStart&) {
  publish_quorum();
}

// ---- this node and the cluster --------------------------------------------------------------------------

void Controller::nodes_changed() {
  ShardContext& own = broker_.shard(0);
  if (registered_ && own.cluster().node(own.self()) == nullptr)
    fatal(Reason::kDataMismatch,
          "This broker was removed from the cluster while it could not be reached. Its partitions "
          "are on other brokers. Start it again to join the cluster again.");
  std::vector<NodeId> alive = broker_.node().alive();
  std::erase_if(alive, [this](NodeId id) { return !is_as_registered(broker_, id); });
  for (std::size_t i = 0; i < broker_.shard_count(); ++i)
    own.to_shard(i, [alive](ShardContext& shard) { shard.set_alive(alive); });
  publish_quorum();
  take_in();
}

void Controller::register_node() {
  if (stopped_) return;
  if (access_guard_.must_check_first()) {
    // An empty change brings this broker's metadata up to date.
    submit({Uuid::random(prng_), metadata::SetTopicConfigs{.id = {}, .set = {}, .remove = {}}},
           kRegisterTimeoutUs, [this](const SubmitResult& result) {
             if (!result) return register_later(result.error());
             access_guard_.check();
             register_node();
           });
    return;
  }
  registration_->node.incarnation = broker_.node().incarnation();
  submit({Uuid::random(prng_), *registration_}, kRegisterTimeoutUs,
         [this](const SubmitResult& result) { node_registered(result); });
}

void Controller::register_later(SubmitError error) {
  if (error == SubmitError::kStopping) return;
  log(LogLevel::kWarning,
      "This broker is not registered yet, because it cannot reach a majority of the brokers "
      "that vote on the metadata. It keeps trying.");
  broker_.shard(0).deadlines().after(kRetryUs, [this] { register_node(); });
}

void Controller::node_registered(const SubmitResult& result) {
  if (!result) return register_later(result.error());
  const metadata::Node& self = registration_->node;
  if (self.incarnation != broker_.node().incarnation()) return register_node();  // the folder was renewed
  const bool is_taken =
      result->error == metadata::Error::kNodeIdInUse || result->error == metadata::Error::kPeerAddressInUse;
  if (is_taken && !broker_.joins() && registration_->seeds.empty()) {
    // Perhaps only by the list of seeds of before. They are named only then: a Kontiki that does not know
    // such registrations could not go on with one in its log, and may still be there during an upgrade.
    registration_->seeds = broker_.seeds().addresses();
    return register_node();
  }
  if (result->error != metadata::Error::kNone) {
    fatal(Reason::kDataMismatch,
          fmt::format("The cluster refuses this broker as node {} ({}): {}. A broker that was there before "
                      "keeps its --node-id and its data folder, and {}; a new one needs its own.",
                      self.id.value, self.peer_address, metadata::to_string(result->error),
                      broker_.joins()
                          ? "may have another --peer address or an empty folder, but not both at once"
                          : "its --peer address while that is among the --seeds"));
  }
  access_guard_.registered();
  registered_ = true;
  broker_.keep_number_of_seeds();
  broker_.node().admission().forget_contacts();
  log(LogLevel::kDebug, "Registered as node {} at {}:{}.", self.id.value, self.host, self.port);
  // The registration was appended after everything committed before this process started. Partitions take
  // part only with a folder that has forgotten nothing, and with the majority's time.
  broker_.folder_age().check([this] {
    broker_.clock_watch().check([this] {
      may_open_ = true;
      open_shards();
    });
  });
}

// Not before the cluster has its id: clients keep the id and the features that they are told first. And not
// below kLevelMin: partitions, coordinators and requests rely on all that this level brings.
void Controller::open_shards() {
  const metadata::Cluster& cluster = broker_.shard(0).cluster();
  access_guard_.follow_founders();
  if (cluster.cluster_id().is_zero() || cluster.level() < metadata::kLevelMin || !may_open_) return;
  if (!access_guard_.remember([this] { open_shards(); })) return;
  may_open_ = false;
  for (std::size_t i = 0; i < broker_.shard_count(); ++i)
    broker_.shard(0).to_shard(i, [](ShardContext& shard) { shard.metadata_caught_up(); });
}

void serve(ShardContext& at, const ProposeCall& call, CallDone<ProposeCall> done) {
  const Status status = at.broker().controller().take(call.command);
  if (status != Status::kTaken) return done(unexpected(status));
  done({});
}

void serve(ShardContext& at, AppliedCall call, CallDone<AppliedCall> done) {
  at.broker().controller().answer_applied(call.index, std::move(done));
}

void serve(ShardContext& at, const BarTopicsCall& call, CallDone<BarTopicsCall> done) {
  for (const std::string& name : call.names)
    at.broker().controller().refused_topics().barred.add(name, at.clock().monotonic_us());
  done({});
}

}  // namespace kontiki::broker

// Reader: a consumer of topic "t" in group "g", with either protocol and with the steps of Kafka's Java client.
// It has one request under way at a time.
#pragma once

#include "unit/group/world.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::group {

inline const TopicId kReadTopic = [] {
  TopicId id;
  id.bytes[15] = 1;
  return id;
}();

// A ConsumerProtocolSubscription of version 1, to "t".
inline Slice subscription_owning(const std::set<std::int32_t>& owned) {
  std::string bytes(subscription({"t"}).text());
  bytes[1] = 1;
  const auto put = [&](std::size_t value) { bytes += std::string(3, '\0') + static_cast<char>(value); };
  put(1);
  bytes += std::string("\0\1t", 3);
  put(owned.size());
  for (const std::int32_t number : owned) put(static_cast<std::size_t>(number));
  return Slice::copy_of(bytes);
}

class Reader {
 public:
  enum class Kind : std::uint8_t { kEager, kCooperative, kConsumer };
  static constexpr std::int32_t kSessionMs = 10'000;
  static constexpr std::int32_t kRebalanceMs = 30'000;

  Reader(World& world, Kind kind, std::string name, std::optional<std::string> instance = {})
      : world_(&world), kind_(kind), name_(std::move(name)), instance_(std::move(instance)) {
    if (!is_classic()) id = name_;
  }

  bool is_classic() const { return kind_ != Kind::kConsumer; }
  const std::optional<std::string>& instance() const { return instance_; }
  Caller caller() const { return {"g", generation, id, instance_}; }
  JoinRequest join_request() const {
    return {.group = "g",
            .member_id = id,
            .instance_id = instance_,
            .client_id = name_,
            .client_host = "h",
            .session_timeout_ms = kSessionMs,
            .rebalance_timeout_ms = kRebalanceMs,
            .protocol_type = "consumer",
            .protocols = {{"range", subscription_owning(owned)}},
            .requires_known_member_id = true,
            .supports_skip_assignment = true};
  }

  // Sends the next request unless one is under way, and takes the answer if it is there.
  void step(bool loses_answer = false) {
    if (!asked_) send();
    world_->pump();
    const auto answer = world_->answer_to(asked_.value());
    if (!answer && asked_in_ == world_->term) return;
    asked_.reset();
    if (answer && !loses_answer) return std::visit([&](const auto& body) { take(body); }, answer->body);
    if (next_ == Next::kSync) next_ = Next::kJoin;
  }

  // A static member of the classic protocol ends without a request.
  void leave() {
    owned.clear();
    Coordinator& coordinator = *world_->coordinator;
    const std::int32_t epoch = instance_ ? kAwayEpoch : kLeaveEpoch;
    if (!is_classic())
      coordinator.heartbeat(world_->token(),
                            {.group = "g", .member_id = id, .epoch = epoch, .instance_id = instance_},
                            world_->now_ms);
    else if (!instance_)
      coordinator.leave(world_->token(), {"g", {{id, {}}}}, world_->now_ms);
    world_->pump();
  }

  std::string id;
  std::int32_t generation = 0;   // or epoch
  std::set<std::int32_t> owned;  // it reads these
  Error error = Error::kNone;    // of the last answer
  int fenced_with_partitions = 0;

 private:
  enum class Next : std::uint8_t { kJoin, kSync, kHeartbeat };

  std::int32_t partitions() const { return world_->topics.topics.at("t").partitions; }

  void send() {
    const RequestToken token = asked_.emplace(world_->token());
    asked_in_ = world_->term;
    Coordinator& coordinator = *world_->coordinator;
    if (!is_classic()) return coordinator.heartbeat(token, consumer_request(), world_->now_ms);
    if (next_ == Next::kHeartbeat && leads_ && assigned_partitions_ != partitions()) next_ = Next::kJoin;
    if (next_ == Next::kHeartbeat) return coordinator.heartbeat(token, caller(), world_->now_ms);
    if (next_ == Next::kSync)
      return coordinator.sync(token, {caller(), "consumer", "range", assignments()}, world_->now_ms);
    if (kind_ == Kind::kEager) owned.clear();
    coordinator.join(token, join_request(), world_->now_ms);
  }

  ConsumerRequest consumer_request() const {
    Partitions held;
    if (!owned.empty()) held[kReadTopic].assign(owned.begin(), owned.end());
    return {.group = "g",
            .member_id = id,
            .epoch = generation,
            .instance_id = instance_,
            .rebalance_timeout_ms = kRebalanceMs,
            .topics = Topics{"t"},
            .owned = held};
  }

  // The leader deals the partitions out, and holds back the ones that another member still has.
  std::map<std::string, Slice> assignments() {
    assigned_partitions_ = members_.empty() ? 0 : partitions();
    std::map<std::string, NamedPartitions> parts;
    for (std::int32_t number = 0; number < assigned_partitions_; ++number) {
      const std::string& to = members_[static_cast<std::size_t>(number) % members_.size()].member_id;
      const bool is_taken = std::ranges::any_of(members_, [&](const JoinAnswer::Joined& other) {
        NamedPartitions theirs = read_subscription(other.metadata.bytes()).value().owned;
        return other.member_id != to && std::ranges::count(theirs["t"], number) > 0;
      });
      if (!is_taken) parts[to]["t"].push_back(number);
    }
    std::map<std::string, Slice> written;  // a member without partitions gets no bytes at all
    for (const auto& [member, part] : parts) written[member] = write_assignment(part);
    return written;
  }

  bool fails(Error told) {
    error = told;
    if (told == Error::kNone) return false;
    next_ = Next::kJoin;
    const bool is_unknown = told == Error::kUnknownMemberId;
    if (!is_unknown && told != Error::kIllegalGeneration && told != Error::kFencedMemberEpoch) return true;
    if (!owned.empty()) ++fenced_with_partitions;
    owned.clear();
    generation = 0;
    if (is_unknown && is_classic()) id.clear();
    return true;
  }

  void take(const JoinAnswer& answer) {
    if (answer.error == Error::kMemberIdRequired) id = answer.member_id;
    if (fails(answer.error)) return;
    id = answer.member_id;
    generation = answer.generation;
    leads_ = answer.leader == id;
    members_ = answer.members;
    if (answer.skip_assignment) members_.clear();
    next_ = Next::kSync;
  }
  void take(const SyncAnswer& answer) {
    if (fails(answer.error)) return;
    NamedPartitions given = read_assignment(answer.assignment.bytes()).value().partitions;
    const auto before = std::exchange(owned, {given["t"].begin(), given["t"].end()});
    next_ = std::ranges::includes(owned, before) ? Next::kHeartbeat : Next::kJoin;
  }
  void take(const ErrorAnswer& answer) { fails(answer.error); }
  void take(const ListAnswer&) { ADD_FAILURE() << "no request has this answer"; }
  void take(const ConsumerAnswer& answer) {
    if (fails(answer.error)) return;
    generation = answer.epoch;
    Partitions given = answer.assignment.value();
    owned = {given[kReadTopic].begin(), given[kReadTopic].end()};
  }

  World* world_;
  Kind kind_;
  std::string name_;
  std::optional<std::string> instance_;
  Next next_ = Next::kJoin;
  std::optional<RequestToken> asked_;
  Term asked_in_;
  bool leads_ = false;
  std::vector<JoinAnswer::Joined> members_;  // for the leader
  std::int32_t assigned_partitions_ = 0;     // that the topic had when this leader assigned
};

// The partitions that are read, each as often as it is.
template <class Readers>
std::vector<std::int32_t> partitions_read(const Readers& readers) {
  std::vector<std::int32_t> read;
  for (const Reader& reader : readers) std::ranges::copy(reader.owned, std::back_inserter(read));
  std::ranges::sort(read);
  return read;
}
template <class Readers>
bool is_read_twice(const Readers& readers) {
  const auto read = partitions_read(readers);
  return std::ranges::adjacent_find(read) != read.end();
}

}  // namespace kontiki::group

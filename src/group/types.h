// The nouns of consumer groups: states, members, committed offsets, a group as it is replicated, and the one
// closed list of errors. Values.
#pragma once

#include "base/slice.h"
#include "model/ids.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace kontiki::group {

inline constexpr std::int32_t kNoGeneration = -1;  // of a commit from outside of any membership
inline constexpr std::int64_t kNoTime = -1;

// Kafka's states, by Kafka's names (to_string). Dead is never replicated, and PreparingRebalance only after
// BecomeClassic. Values are part of snapshots: never renumber.
enum class State : std::uint8_t {
  kEmpty = 1,                // no members; offsets may be there
  kPreparingRebalance = 2,   // members are asked to join anew
  kCompletingRebalance = 3,  // the generation is fixed, its assignment is awaited from the leader
  kStable = 4,               // assigned
  kDead = 5,                 // being deleted
  kReconciling = 6,          // consumers are on the way to their targets; never replicated either
};
const char* to_string(State state);

// Named after Kafka's errors; the broker maps them one to one.
enum class Error : std::uint8_t {
  kNone,
  kUnknownServerError,
  kOffsetMetadataTooLarge,
  kCoordinatorLoadInProgress,
  kCoordinatorNotAvailable,
  kNotCoordinator,
  kIllegalGeneration,
  kInconsistentGroupProtocol,
  kInvalidGroupId,
  kUnknownMemberId,
  kInvalidSessionTimeout,
  kRebalanceInProgress,
  kInvalidCommitOffsetSize,
  kNonEmptyGroup,
  kGroupIdNotFound,
  kMemberIdRequired,
  kGroupMaxSizeReached,
  kFencedInstanceId,
  kGroupSubscribedToTopic,
  kInvalidProducerEpoch,
  kInvalidTxnState,
  kInvalidRequest,
  kFencedMemberEpoch,
  kUnreleasedInstanceId,
  kUnsupportedAssignor,
  kStaleMemberEpoch,
  kInvalidRegularExpression,
  kUnknownTopicOrPartition,
};
const char* to_string(Error error);  // Kafka's name

struct Protocol {
  std::string name;
  Slice metadata;  // opaque, but for subscription.h
  friend bool operator==(const Protocol&, const Protocol&) = default;
};
const Protocol* find_protocol(const std::vector<Protocol>& protocols, std::string_view name);  // or null
std::vector<Protocol> copy_of(const std::vector<Protocol>& protocols);  // that outlives a request's frame

struct Member {
  std::string id;
  std::optional<std::string> instance_id;  // of a static member
  std::string client_id;
  std::string client_host;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0;
  std::vector<Protocol> protocols;  // in the order of its preference
  Slice assignment;                 // of the current generation, once it is Stable

  const Protocol* protocol(std::string_view name) const;
  std::size_t bytes() const;  // about what it takes in memory, without its assignment
  friend bool operator==(const Member&, const Member&) = default;
};
using Members = std::map<std::string, Member, std::less<>>;  // by id

using Topics = std::set<std::string, std::less<>>;
// By topic; the numbers of each are sorted, and none is without any.
using Partitions = std::map<TopicId, std::vector<std::int32_t>>;
// Brings the partitions that a client named into that form.
template <class Topic>
void tidy(std::map<Topic, std::vector<std::int32_t>>& partitions) {
  for (auto& [topic, numbers] : partitions) {
    std::ranges::sort(numbers);
    numbers.erase(std::ranges::unique(numbers).begin(), numbers.end());
  }
  std::erase_if(partitions, [](const auto& topic) { return topic.second.empty(); });
}

// The JoinGroup of a consumer that uses the classic protocol in a group whose coordinator assigns.
struct ClassicJoin {
  std::int32_t session_timeout_ms = 0;
  std::vector<Protocol> protocols = {};  // Invariant: there is one at least.
  friend bool operator==(const ClassicJoin&, const ClassicJoin&) = default;
};

// A member to which the coordinator itself assigns partitions (Kafka's ConsumerGroupHeartbeat, KIP-848). How
// it comes from what it has to what it shall have is in reconcile.h.
struct Consumer {
  std::string id;
  std::optional<std::string> instance_id;  // of a static member
  std::string rack_id;
  std::string client_id;
  std::string client_host;
  std::int32_t rebalance_timeout_ms = 0;  // within which it must give up what it is told to
  Topics topics;                          // that it names
  std::string regex;                      // for further ones; empty: none
  std::string assignor;                   // that it would like; empty: any
  // The group's (Group::generation) with whose target it is in step; kAwayEpoch: a static member that will be
  // back.
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = kNoGeneration;  // for who has not got the answer with the last one
  Partitions target;                            // what it shall have
  Partitions assigned;                          // what it may use
  Partitions revoking;                          // what nobody may use until it says that it has given it up
  std::optional<ClassicJoin> classic = {};      // none: it sends ConsumerGroupHeartbeat

  std::size_t bytes() const;  // about what it takes in memory
  friend bool operator==(const Consumer&, const Consumer&) = default;
};
using Consumers = std::map<std::string, Consumer, std::less<>>;  // by id
bool has_classic(const Consumers& consumers);
// Epochs of a heartbeat that say something else; the last one is a Consumer's, too.
inline constexpr std::int32_t kJoinEpoch = 0;
inline constexpr std::int32_t kLeaveEpoch = -1;
inline constexpr std::int32_t kAwayEpoch = -2;

// In place of a leader epoch: a mirror has committed the offset. Clients neither see nor set it.
inline constexpr std::int32_t kCopiedEpoch = -0x4D495252;

struct Committed {
  Offset offset = kNoOffset;
  std::int32_t leader_epoch = -1;
  std::string metadata;
  std::int64_t commit_ms = 0;
  std::int64_t expire_ms = kNoTime;  // asked for by old clients; otherwise the group's retention holds
  TopicId topic_id;                  // zero: not known; tells a topic from its successor of the same name
  // Of the command that brought it: of two offsets the later one counts, also if it was in a transaction that
  // ended first. Meaningful while there are open ones.
  Index sent = {};

  // A mirror may take back its own offsets, but not those of this cluster's consumers.
  bool replaces(const Committed& known) const {
    return leader_epoch != kCopiedEpoch || known.leader_epoch == kCopiedEpoch || offset > known.offset;
  }
  friend bool operator==(const Committed& a, const Committed& b) {
    const auto facts = [](const Committed& c) {
      return std::tie(c.offset, c.leader_epoch, c.metadata, c.commit_ms, c.expire_ms, c.topic_id);
    };
    return facts(a) == facts(b);
  }
};
using Offsets = std::map<TopicPartition, Committed>;
std::size_t bytes_of(const TopicPartition& partition, const Committed& committed);  // as Group::bytes()

// A group as every replica knows it.
struct Group {
  State state = State::kEmpty;  // Invariant: kEmpty exactly without members and consumers.
  std::int32_t generation = 0;
  std::string protocol_type;  // empty: only ever used for offsets
  // Of members, and empty without them; of consumers their assignor's, which stays when they have left.
  std::string protocol_name;
  std::string leader;                // a member's id; empty without members
  std::int64_t empty_ms = kNoTime;   // when it last lost its members
  Members members;                   // Invariant: it has either these or consumers.
  Consumers consumers;               // or, of a share group, its members
  std::uint64_t topics_version = 0;  // TopicDirectory::version() for which consumers have their targets
  Offsets offsets;

  // About what it takes in memory, and no less than in a snapshot: all of it, or without its offsets.
  std::size_t bytes() const;
  std::size_t bytes_of_members() const;
  // The wall time of its newest commit, or at which its last member left. kNoTime if it has neither.
  std::int64_t last_use_ms() const;
  friend bool operator==(const Group&, const Group&) = default;
};

inline constexpr std::string_view kConsumerProtocolType = "consumer";
inline constexpr std::string_view kShareProtocolType = "share";  // its members are Group::consumers, too

// Of a Group or a LiveGroup: its coordinator assigns, or did while it had members.
template <class AnyGroup>
bool is_of_consumers(const AnyGroup& group) {
  return !group.consumers.empty() || (group.state == State::kEmpty && !group.protocol_name.empty());
}

}  // namespace kontiki::group

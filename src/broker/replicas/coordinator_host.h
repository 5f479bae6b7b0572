// CoordinatorHost: the coordinator of some consumer groups on this broker: one raft log, with the groups as
// its state machine (group::Groups) and, while this broker leads it, the part that talks to members
// (group::Coordinator). Brings the coordinator's decisions to the log and its answers to the requests. See
// docs/design/groups.md.
#pragma once

#include "base/prng.h"
#include "broker/replicas/command_host.h"
#include "broker/replicas/topic_directory.h"
#include "group/coordinator.h"
#include "group/groups.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

namespace kontiki::broker {

class OffsetsReader;

struct DeleteGroupAsk {
  std::string group;
};
// See group::Coordinator::free_share_group.
struct FreeShareGroupAsk {
  std::string group;
  bool creates = false;
};

// What a request of a member or an administrator is answered with.
template <class Request>
struct AnswerTo;
template <>
struct AnswerTo<group::JoinRequest> : std::type_identity<group::JoinAnswer> {};
template <>
struct AnswerTo<group::SyncRequest> : std::type_identity<group::SyncAnswer> {};
template <>
struct AnswerTo<group::Caller> : std::type_identity<group::ErrorAnswer> {};  // Heartbeat
template <>
struct AnswerTo<group::ConsumerRequest> : std::type_identity<group::ConsumerAnswer> {};
template <>
struct AnswerTo<group::ShareRequest> : std::type_identity<group::ConsumerAnswer> {};
template <>
struct AnswerTo<FreeShareGroupAsk> : std::type_identity<group::ErrorAnswer> {};
template <>
struct AnswerTo<group::LeaveRequest> : std::type_identity<group::ListAnswer> {};
template <>
struct AnswerTo<group::CommitRequest> : std::type_identity<group::ListAnswer> {};
template <>
struct AnswerTo<group::DeleteOffsetsRequest> : std::type_identity<group::ListAnswer> {};
template <>
struct AnswerTo<DeleteGroupAsk> : std::type_identity<group::ErrorAnswer> {};

class CoordinatorHost final : public CommandHost {
 public:
  using Error = group::Error;
  CoordinatorHost(ShardContext& shard, LogId id, TopicPartition name, const group::Config& config, Prng prng);
  ~CoordinatorHost() override;

  // Answered once, perhaps before this returns, also when the lead is lost.
  template <class Request>
  void ask(const Request& request, std::move_only_function<void(typename AnswerTo<Request>::type)> done) {
    carry_out(open([done = std::move(done)](Body body) mutable {
                done(std::get<typename AnswerTo<Request>::type>(std::move(body)));
              }),
              request);
    pump();
  }

  void set_offsets_retention(const group::Config& from) { coordinator_.set_offsets_retention(from); }

  // For queries: kNone once a majority has confirmed that this broker leads and all that was committed before
  // is applied, and what is on its way for `groups` as well. Then, and only in `done`, coordinator() says
  // nothing stale.
  void confirm(std::vector<std::string> groups, std::move_only_function<void(group::Error)> done);
  const group::Coordinator& coordinator() const { return coordinator_; }
  const group::Groups& groups() const { return groups_; }
  OffsetsReader& reader() { return *reader_; }

  void topic_deleted(const std::string& topic, const TopicId& id);
  // Looks for the offsets of deleted topics itself: nobody tells of a deletion that came with a snapshot of
  // the metadata, or while nobody led.
  void forget_deleted_topics();
  // Whether the name is another topic's than the one of that id (zero: not known). Its offsets are about to
  // be deleted, if knows_topics(); before, it may be the newer one, and this broker's metadata old.
  bool is_replaced(const std::string& topic, const TopicId& id) const;
  bool knows_topics() const { return knows_topics_; }

  // CommandHost
  bool serves() const override { return leads() && coordinator_.is_serving(); }

  // ReplicaHost
  void upkeep(std::int64_t steady_ms) override;
  void tell(const TransactionEvent& event, ToldDone done) override;
  const Participation* participation() const override { return &groups_.transactions(); }

  // multiraft::StateMachine
  void apply(std::span<const Entry> entries) override;
  Slice snapshot() const override { return groups_.snapshot(); }
  bool restore(const Slice& snapshot) override;
  bool can_restore(const Slice& snapshot) const override;

 private:
  using Body = decltype(group::Answer::body);
  using Done = std::move_only_function<void(Body)>;

  group::RequestToken open(Done done);
  void carry_out(group::RequestToken token, const group::JoinRequest& request);
  void carry_out(group::RequestToken token, const group::SyncRequest& request);
  void carry_out(group::RequestToken token, const group::Caller& request);
  void carry_out(group::RequestToken token, const group::ConsumerRequest& request);
  void carry_out(group::RequestToken token, const group::ShareRequest& request);
  void carry_out(group::RequestToken token, const FreeShareGroupAsk& request);
  void carry_out(group::RequestToken token, const group::LeaveRequest& request);
  void carry_out(group::RequestToken token, const group::CommitRequest& request);
  void carry_out(group::RequestToken token, const group::DeleteOffsetsRequest& request);
  void carry_out(group::RequestToken token, const DeleteGroupAsk& request);

  void become_leader(Term term) override { coordinator_.become_leader(term, tell_time()); }
  void step_down() override;
  std::vector<Slice> take_proposals() override { return coordinator_.take_proposals(); }
  void answer() override;
  std::int64_t next_deadline_ms() const override { return coordinator_.next_deadline_ms(); }
  void tick() override { coordinator_.tick(tell_time()); }
  void act() override;
  void set_wall_ahead(const WallAhead& ahead) override { coordinator_.set_wall_ahead(ahead); }
  void forget_deleted_topics_later();
  std::vector<std::pair<std::string, TopicId>> deleted_topics() const;

  group::Groups groups_;
  ClusterTopics topics_;
  group::Coordinator coordinator_;
  const std::unique_ptr<OffsetsReader> reader_;  // never null
  bool knows_topics_ = false;  // the metadata was seen to be as new as the offsets, in this lead

  std::uint64_t next_token_ = 1;
  std::unordered_map<std::uint64_t, Done> waiting_;  // by token; bounded by the shard's budget for requests
};

}  // namespace kontiki::broker

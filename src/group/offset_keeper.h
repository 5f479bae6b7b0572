// OffsetKeeper: decides which offsets are committed and deleted, also in transactions, and proposes that. It judges by
// the applied state together with its own commands that are under way. Owned by the Coordinator, which calls it only
// while it serves, and has checked before that the caller may use the group. Each token is answered once.
#pragma once

#include "group/assignor.h"
#include "group/command_queue.h"
#include "group/config.h"
#include "group/groups.h"
#include "group/live_group.h"
#include "group/requests.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::group {

class OffsetKeeper {
 public:
  OffsetKeeper(const Groups& groups, const TopicDirectory& topics, const Config& config,
               CommandQueue& commands)
      : groups_(groups), topics_(topics), config_(config), commands_(commands) {}

  // Each partition gets its own error. The new offsets may take `room` bytes. A transaction must have passed
  // check_transaction().
  void commit(RequestToken token, const CommitRequest& request, const LiveGroup& group, std::int64_t wall_ms,
              std::size_t room);
  // The offsets of subscribed topics stay. `subscribed` is none if the topics are not known: then all stay.
  void remove(RequestToken token, const DeleteOffsetsRequest& request,
              const std::optional<Topics>& subscribed);
  void remove_topic(const std::string& topic, const TopicId& id);
  // Committed ones, or ones in a command under way.
  bool has_offsets(std::string_view group) const;

  // kNone if the transaction is open, and no end of it is under way.
  Error check_transaction(const CommitRequest::Transaction& transaction) const;
  // A transaction has begun or ended. kCoordinatorNotAvailable: not yet.
  void tell(RequestToken token, const TransactionEvent& event);

  // For each command of the queue, whoever has proposed it.
  void applied(CommandNumber number);
  void end_lead();

 private:
  using Ending = std::pair<ProducerId, std::int16_t>;  // with the epoch that ends it
  struct Commit {
    CommandNumber number;
    std::string group;
    std::size_t offsets = 0;
  };
  struct End {
    CommandNumber number;
    Ending ending;
  };

  std::size_t uncommitted(std::string_view group) const;
  void propose_event(const TransactionEvent& event, std::vector<Answer> answers);

  const Groups& groups_;
  const TopicDirectory& topics_;
  const Config& config_;
  CommandQueue& commands_;

  // Invariant: each stands for a command in the queue, in the queue's order. So the queue's bound holds for them.
  std::deque<Commit> commits_;
  std::deque<End> ends_;

  // Invariant: the offsets of commits_, summed by group; none is 0.
  std::map<std::string, std::size_t, std::less<>> uncommitted_;
  std::multiset<Ending> ending_;  // Invariant: those of ends_.
};

}  // namespace kontiki::group

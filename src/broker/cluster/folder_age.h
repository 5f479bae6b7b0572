// FolderAge: tells an old copy of a data folder from the folder itself. A broker that goes on with one has
// forgotten what it acknowledged since, and a majority that counts on it may have lost that. So a number
// rises at each start, before the partitions take part, and about once a minute while anything is written:
// first in the folder and then with the other brokers, which store it in their folders. A broker that comes
// back with a smaller one ends.
//
// Owned by the Broker, used on shard 0. The file: docs/format/age.md.
#pragma once

#include "base/slice.h"
#include "base/uuid.h"
#include "broker/cluster/peer_call.h"
#include "broker/shard/deadlines.h"
#include "env/executor.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

class FolderAge {
 public:
  // What is remembered of the folders of one broker: that which it used last comes last.
  struct Known {
    Uuid folder;
    std::uint64_t age = 0;
    friend bool operator==(const Known&, const Known&) = default;
  };
  struct State {
    Uuid folder;  // this broker's, by the name that the others know it by
    std::uint64_t own = 0;
    std::map<NodeId, std::vector<Known>> others = {};
    friend bool operator==(const State&, const State&) = default;
  };
  static Slice encode(const State& state);
  static std::optional<State> decode(Bytes bytes);

  explicit FolderAge(ClusterNode& broker) : broker_(broker) {}

  // Reads the file of the folder with this incarnation. Before any other broker can ask.
  void open(const Uuid& incarnation);
  const Uuid& folder() const { return state_.folder; }
  // From here on asks all others that are up whether they remember a later time of this folder, and who comes
  // up later then. Ends the process if one does.
  void begin();
  // When all that are up have answered, or not for a second, the number rises. `then`, when they have it on
  // their disks, or do not answer.
  void check(env::Task then);
  void nodes_changed();
  bool is_known_to(NodeId node) const;  // it is up and remembers no later time
  void stop();
  // What is remembered of another broker's folder.
  std::uint64_t remembered(NodeId node, const Uuid& folder) const;
  // Another broker works with this folder, which is so old. `then`, when that is durable; never, if it cannot
  // be written.
  void told(NodeId node, const Uuid& folder, std::uint64_t age, env::Task then);

 private:
  void ask();
  bool is_sure() const;  // all that are up have answered
  void answered(NodeId by, std::optional<std::uint64_t> remembered);
  void compare(NodeId by, std::uint64_t remembered);
  void rise();
  void tell_all();
  void tell(NodeId node);
  void go_on();
  void minute();
  void minute_later();
  void remember(NodeId node, const Uuid& folder, std::uint64_t age);
  void write();
  void keep_time();
  void keep_time_after_start(std::int64_t left_us);

  ClusterNode& broker_;
  State state_;
  std::uint64_t found_ = 0;    // the number at the start
  std::uint64_t durable_ = 0;  // what the others may be told; 0 before it has risen
  bool is_written_ = true;     // all of the state, or it is being written
  bool is_writing_ = false;
  bool is_keeping_time_ = false;
  std::uint64_t flushes_ = 0;  // when the number was raised last
  bool is_asking_ = false;
  std::vector<NodeId> asked_;     // who have not answered yet
  std::vector<NodeId> answered_;  // and are up since
  std::vector<NodeId> told_;      // since the start: they remember what this process has told them
  std::size_t telling_ = 0;       // who have not answered to that yet
  bool has_risen_ = false;
  env::Task then_;                // null once it has been run
  std::vector<env::Task> heard_;  // of told(), for the next write
  Deadlines::Id next_ = Deadlines::Id::kNone;
  Deadlines::Id next_time_ = Deadlines::Id::kNone;
};

// Asks which age the other broker remembers of this folder of broker `node`.
struct AskAgeCall {
  static constexpr PeerCall kKind = PeerCall::kAskAge;
  using Answer = std::uint64_t;
  NodeId node = {};
  Uuid folder = {};
  static void fields(auto& io, auto& self) { io(self.node, self.folder); }
};
void serve(ShardContext& at, AskAgeCall call, CallDone<AskAgeCall> done);

// The answer comes when the other broker has the age on its disk.
struct TellAgeCall {
  static constexpr PeerCall kKind = PeerCall::kTellAge;
  using Answer = NoFields;
  NodeId node = {};
  Uuid folder = {};
  std::uint64_t age = 0;
  static void fields(auto& io, auto& self) { io(self.node, self.folder, self.age); }
};
void serve(ShardContext& at, TellAgeCall call, CallDone<TellAgeCall> done);

}  // namespace kontiki::broker

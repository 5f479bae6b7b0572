// LinkWatch: keeps the cluster serving while links between brokers are cut or slow. It exchanges the state of the links
// with the other brokers while one is not sound, passes the advice of the LinkPicture on to the shards, and says when
// this broker is not ready. See docs/design/consensus.md.
//
// Owned by the Broker, used on shard 0.
#pragma once

#include "broker/cluster/links/link_meter.h"
#include "broker/cluster/links/link_picture.h"
#include "broker/cluster/peer_call.h"
#include "broker/shard/deadlines.h"
#include "multiraft/leadership/link_advice.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

// The LinkWatch sends this to each shard.
struct LinkNews {
  enum class Reset : std::uint8_t { kNone, kWaitingForNothing, kAll };
  multiraft::LinkAdvice advice = {};
  std::vector<NodeId> recovered = {};  // these are hindered no more
  bool knows_less = false;             // see ShardContext::knows_less()
  Reset reset = Reset::kNone;          // of the clients' connections
};

class LinkWatch {
 public:
  explicit LinkWatch(ClusterNode& broker);

  void begin();
  void nodes_changed();
  void note_clients() { meter_.note_clients(); }
  // Returns this broker's own view.
  LinkView told(NodeId from, LinkView view);

  // Why this broker is not ready, as sentences that follow "Not ready: ". Empty if its links are no reason.
  std::string hindrance() const;
  std::vector<NodeId> gone() const { return meter_.gone(); }  // see LinkMeter

 private:
  std::int64_t now_us() const;
  void hurry();
  void look_in(std::int64_t delay_us);
  void look();
  void conclude();
  void exchange_views();
  bool misses_a_leader() const;
  bool is_half_connected() const;
  void tell_shards(LinkNews::Reset reset);
  void raise_findings();

  ClusterNode& broker_;
  LinkPicture picture_;
  LinkMeter meter_;

  bool has_begun_ = false;
  Deadlines::Id next_look_ = Deadlines::Id::kNone;
  std::int64_t hurries_until_us_ = 0;
  std::set<NodeId> asked_;    // and have not answered yet
  bool had_trouble_ = false;  // at the last look

  // The ends of a cut link hand their leadership over. A partition may have no other replica that could take it.
  std::optional<std::int64_t> misses_leader_since_us_;
  std::int64_t next_search_us_ = 0;
  bool is_stranded_ = false;
  // The connections to the others are made, but their greetings do not pass.
  std::optional<std::int64_t> half_connected_since_us_;
  std::int64_t next_reset_us_ = 0;
  bool is_deaf_ = false;

  LinkNews news_;  // as the shards have them
};

// The caller says how its links are, and the answer says the same of the receiver's.
struct LinksCall {
  static constexpr PeerCall kKind = PeerCall::kLinks;
  using Answer = LinkView;
  NodeId from = {};
  LinkView view = {};
  static void fields(auto& io, auto& self) { io(self.from, self.view); }
};
void serve(ShardContext& at, LinksCall call, CallDone<LinksCall> done);

}  // namespace kontiki::broker

// Transport: a shard's outgoing links, one to every other broker. A link carries frames one way, from the
// broker that connected; answers come over the other broker's own links. Order is kept and nothing is lost
// while a link stands: a frame that could not be delivered shows as a broken link, never as a silent gap.
// Senders ask has_room() before they offer entries (but for the metadata), so that unsent bytes stay bounded.
//
// Owned by the Shard, used only there.
#pragma once

#include "base/prng.h"
#include "env/network.h"
#include "multiraft/options.h"
#include "multiraft/peers/frame.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace kontiki::multiraft {

// What a link needs to introduce this node; see Hello.
struct Introduction {
  NodeId node;
  NodeId slot;
  Uuid cluster_id;
  Uuid incarnation;
  std::uint64_t process = 0;
  std::uint64_t seeds_hash = 0;
  std::uint32_t shard = 0;
  env::Address address = {};
  SharedRoster roster = {};
};

class Transport {
 public:
  struct Events {
    // A link came up (the peer's broker id is known now) or broke.
    std::function<void(NodeId slot, NodeId broker)> link_up;
    std::function<void(NodeId slot)> link_down;
    // A refusal has brought the peer's roster.
    std::function<void(const SharedRoster& roster)> refused = {};
  };

  Transport(env::Network& network, env::Executor& executor, const NodeOptions& options,
            const Introduction& self, std::uint64_t seed, Events events);
  ~Transport();

  // Begins to connect, and to connect anew whenever a link breaks.
  void start();
  void stop();
  void set_cluster_id(const Uuid& id) { self_.cluster_id = id; }
  // Requires a roster. Links that stand begin anew if the node has another name now.
  void introduce(const Introduction& self);
  // A link to a further node; if there is one, it leads to this address from now on.
  void add(const PeerAddress& peer);
  void remove(NodeId slot);  // not from within one of the events

  // Queues a raft message for the frame that flush() sends to the node in `slot`. Dropped if the link is
  // down.
  void send(NodeId slot, RaftMessage message);
  // Sends a frame of its own, at once. False if the link is down.
  bool send_frame(NodeId slot, const Frame& frame);
  // Breaks the link, if it stands, and connects anew.
  void abandon(NodeId slot, std::string_view why);
  // A silent transport has no links, so the peers take this node for down.
  void set_silent(bool is_silent);
  bool is_silent() const { return is_silent_; }
  // All that was queued, in one frame per peer, or more if it is much.
  void flush();

  bool up(NodeId slot) const;
  // False while more than link_bytes_max are unsent: entries must wait. Small messages are never held back.
  bool has_room(NodeId slot) const;
  // The peer accepts connections, and its answer to the greeting has not come.
  bool awaits_greeting(NodeId slot) const;
  // The bytes that the present connection has passed to the network.
  std::uint64_t sent_bytes(NodeId slot) const;

 private:
  struct Link;
  void make_link(const PeerAddress& peer);
  Link* find(NodeId slot);
  const Link* find(NodeId slot) const;
  void connect(Link& link);
  void connected(Link& link, std::unique_ptr<env::Connection> connection);
  void read_reply(Link& link);
  void replied(Link& link, const FrameHeader& header, const Result<Slice, env::NetworkError>& body);
  void broke(Link& link, std::string_view why);
  void let_go(Link& link);
  static void transmit(Link& link, const Frame& frame);

  env::Network& network_;
  env::Executor& executor_;
  const NodeOptions& options_;
  Introduction self_;
  Prng prng_;
  Events events_;
  bool started_ = false;
  bool stopped_ = false;
  bool is_silent_ = false;
  std::uint64_t attempts_ = 0;  // of all links
  std::vector<std::unique_ptr<Link>> links_;
};

}  // namespace kontiki::multiraft

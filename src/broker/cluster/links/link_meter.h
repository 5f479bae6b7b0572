// LinkMeter: measures this broker's links to the other brokers, and decides which are slow. Late probes alone decide
// nothing, since all links are late when all brokers are overloaded. A trial must show that another link is many times
// as fast. See docs/design/consensus.md.
//
// Owned by the LinkWatch, used on shard 0. It probes only while the cluster has clients, or a link is slow.
#pragma once

#include "broker/cluster/links/link_picture.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

class LinkMeter {
 public:
  // `changed` runs when the state of a link has changed. It must not call look().
  LinkMeter(ClusterNode& broker, const LinkPicture& picture, std::function<void()> changed)
      : broker_(broker), picture_(picture), changed_(std::move(changed)) {}

  // Notes which links stand.
  void note_links();
  // The same, and sends the probes that are due.
  void look();
  // Another broker has clients.
  void note_clients();

  std::map<NodeId, LinkState> states() const;
  // The brokers for whose answers nobody should wait: they are down, or were found slow a moment ago.
  std::vector<NodeId> gone() const;

 private:
  struct Carried {
    std::uint64_t bytes = 0;
    std::int64_t at_us = 0;
  };
  struct Link {
    std::optional<std::int64_t> down_since_us = {};  // none: it stands
    bool has_stood = false;

    bool is_probing = false;
    std::int64_t next_probe_us = 0;
    int late_probes = 0;                  // in a row
    int timely_probes = 0;                // in a row, up to the number that a trial needs
    int loaded_probes = 0;                // that may follow, until one comes in time
    std::optional<Carried> carried = {};  // at the last late probe

    bool is_on_trial = false;
    std::int64_t next_trial_us = 0;
    std::int64_t rest_us = 0;  // before that trial

    std::optional<std::int64_t> slow_since_us = {};
    std::size_t trial_bytes = 0;  // that it has to carry to be well again
    std::int64_t hold_us = 0;     // before its first trial
    std::optional<std::int64_t> well_since_us = {};
  };
  std::int64_t now_us() const;
  Link* find(NodeId other);
  LinkState state_of(const Link& link) const;
  void probe(NodeId other, Link& link);
  void probed(NodeId other, bool is_in_time);
  void counted(NodeId other, std::uint64_t bytes);
  std::optional<NodeId> next_witness();
  void compared(NodeId other, std::size_t bytes, bool is_witness_faster);
  void try_again(NodeId other, Link& link);
  void rest(Link& link) const;

  ClusterNode& broker_;
  const LinkPicture& picture_;
  const std::function<void()> changed_;
  std::map<NodeId, Link> links_;  // to each other registered broker
  std::int64_t clients_until_us_ = 0;
  std::size_t trials_ = 0;  // since the start; the witnesses take turns
};

}  // namespace kontiki::broker

// LinkPicture: joins the state of this broker's links with what the other brokers say of theirs, and concludes which
// links are cut and which broker is sick. See docs/design/consensus.md. It has no clock and sends nothing. Owned by the
// LinkWatch.
#pragma once

#include "model/ids.h"
#include "multiraft/leadership/link_advice.h"

#include <cstdint>
#include <map>
#include <vector>

namespace kontiki::broker {

// Brokers send these numbers to each other.
enum class LinkState : std::uint8_t {
  kGood = 0,
  kLate = 1,  // its last probe came late. That alone proves nothing
  kSlow = 2,  // its probes come late, while another link of the same broker is many times as fast
  kDown = 3,
};

// A broker's report of its links.
struct LinkView {
  struct Link {
    NodeId to = {};
    LinkState state = {};
    static void fields(auto& io, auto& self) { io(self.to, self.state); }
    bool is_valid() const { return state <= LinkState::kDown; }
  };
  bool is_hindered = false;      // it should get no leadership
  std::vector<Link> links = {};  // all that are not good

  static void fields(auto& io, auto& self) { io(self.is_hindered, self.links); }
  LinkState state_of(NodeId broker) const;
};

class LinkPicture {
 public:
  static constexpr std::int64_t kCutUs =
      2'000'000;  // others have reached a broker for so long, and this one has not
  static constexpr std::int64_t kFreshUs = 3'000'000;  // of a view

  // Two brokers find a third one well again at different times. Its link is not cut meanwhile.
  static constexpr std::int64_t kRecoveryUs = 25'000'000;

  explicit LinkPicture(NodeId self) : self_(self) {}

  void told(NodeId from, LinkView view, std::int64_t now_us);
  // `own` has each other registered broker. The functions below answer as of this call.
  void update(std::map<NodeId, LinkState> own, std::int64_t now_us);

  // The link stands, and neither end finds it slow. True for this broker itself.
  bool is_sound(NodeId broker) const;
  // The broker has said that its link to this one is slow.
  bool complains(NodeId broker) const;
  bool are_all_sound() const;
  // The brokers without a sound link to this one, which another broker reaches well. Sorted.
  const std::vector<NodeId>& cut() const { return cut_; }
  // Most other brokers find this one slow.
  bool is_sick() const { return is_sick_; }
  const multiraft::LinkAdvice& advice() const { return advice_; }
  LinkView view() const;

 private:
  struct Told {
    LinkView view;
    std::int64_t at_us = 0;
  };
  // Null unless it is fresh, and has come over a good link.
  const Told* trusted(NodeId broker, std::int64_t now_us) const;
  void find_cuts(std::int64_t now_us);
  void find_sickness();
  bool is_heir(NodeId broker, const LinkView& its) const;
  void advise(std::int64_t now_us);

  const NodeId self_;
  std::map<NodeId, LinkState> own_;
  std::map<NodeId, Told> told_;                        // Invariant: only brokers of own_
  std::map<NodeId, std::int64_t> elsewhere_since_us_;  // brokers that only others reach
  std::map<NodeId, std::int64_t> witnessed_us_;        // when another broker last found them slow, too

  // Derived by update().
  std::vector<NodeId> cut_;
  bool is_sick_ = false;
  multiraft::LinkAdvice advice_;
};

}  // namespace kontiki::broker

#include "multiraft/peers/transport.h"

#include "base/limits.h"
#include "base/log.h"
#include "base/prng.h"
#include "multiraft/peers/joined_messages.h"

#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kConnectTimeoutUs = 1'000'000;
constexpr std::int64_t kTransportGreetingTimeoutUs = 2'000'000;
constexpr std::string_view kNoGreeting = "no answer to the greeting";
// As large as the largest packets. A path that loses those carries no entries either, so its link must not come up.
constexpr std::size_t kHelloPaddingBytes = 9216;
constexpr std::int64_t kRetryFirstUs = 20'000;
constexpr std::int64_t kRetryMaxUs = 500'000;
// A frame is closed at about this size: who receives it hears of the sender when it is complete, and looks at
// its checksum while its bytes are still in a cache.
constexpr std::size_t kFrameBytesSoft = 512u << 10;

std::size_t payload_bytes(const RaftMessage& message) {
  std::size_t bytes = 0;
  for (const Entry& entry : message.entries) bytes += entry.payload.size();
  return bytes;
}

}  // namespace

struct Transport::Link {
  NodeId slot;
  env::Address address;
  enum class State : std::uint8_t { kIdle, kConnecting, kGreeting, kUp } state = State::kIdle;
  std::unique_ptr<env::Connection> connection;
  env::TimerId timer = env::TimerId::kNone;
  std::int64_t retry_us = kRetryFirstUs;
  std::uint64_t attempt = 0;      // to connect; callbacks of an earlier one are void
  std::uint64_t given_bytes = 0;  // to the connection
  RaftMessages queued;
  std::size_t queued_bytes = 0;  // of entries in it
  std::string last_trouble;      // the same trouble is logged once
};

Transport::Transport(env::Network& network, env::Executor& executor, const NodeOptions& options,
                     const Introduction& self, std::uint64_t seed, Events events)
    : network_(network),
      executor_(executor),
      options_(options),
      self_(self),
      prng_(seed),
      events_(std::move(events)) {
  for (const PeerAddress& peer : options_.peers) make_link(peer);
}

Transport::~Transport() {
  stop();
}

void Transport::start() {
  started_ = true;
  for (auto& link : links_) connect(*link);
}

void Transport::make_link(const PeerAddress& peer) {
  auto link = std::make_unique<Link>();
  link->slot = peer.slot;
  link->address = peer.address;
  links_.push_back(std::move(link));
}

void Transport::add(const PeerAddress& peer) {
  if (Link* link = find(peer.slot)) {
    if (link->address == peer.address) return;
    const bool was_up = link->state == Link::State::kUp;
    let_go(*link);
    link->address = peer.address;
    link->retry_us = kRetryFirstUs;
    if (was_up) events_.link_down(peer.slot);
  } else {
    make_link(peer);
  }
  if (started_) connect(*find(peer.slot));
}

void Transport::introduce(const Introduction& self) {
  const Introduction before = std::exchange(self_, self);
  const bool is_renamed = before.slot != self.slot || before.seeds_hash != self.seeds_hash ||
                          before.incarnation != self.incarnation;
  const bool retires = before.roster == nullptr ? !self.roster->retired.empty()
                                                : before.roster->retired != self.roster->retired;
  for (auto& link : links_) {
    if (link->connection == nullptr) continue;
    if (is_renamed) {
      broke(*link, "this broker has learned of the cluster's brokers");
    } else if (retires) {
      transmit(*link, NewRoster{self.roster});
    }
  }
}

void Transport::remove(NodeId slot) {
  if (const Link* link = find(slot)) executor_.cancel(link->timer);
  std::erase_if(links_, [slot](const auto& link) { return link->slot == slot; });
}

void Transport::stop() {
  stopped_ = true;
  for (auto& link : links_) {
    executor_.cancel(std::exchange(link->timer, env::TimerId::kNone));
    link->attempt = ++attempts_;
    link->connection.reset();
    link->state = Link::State::kIdle;
  }
}

Transport::Link* Transport::find(NodeId slot) {
  for (auto& link : links_)
    if (link->slot == slot) return link.get();
  return nullptr;
}

const Transport::Link* Transport::find(NodeId slot) const {
  return const_cast<Transport*>(this)->find(slot);
}

bool Transport::up(NodeId slot) const {
  const Link* link = find(slot);
  return link != nullptr && link->state == Link::State::kUp;
}

bool Transport::has_room(NodeId slot) const {
  const Link* link = find(slot);
  return link != nullptr && link->state == Link::State::kUp &&
         link->connection->unsent_bytes() + link->queued_bytes <= options_.link_bytes_max;
}

bool Transport::awaits_greeting(NodeId slot) const {
  const Link* link = find(slot);
  return link != nullptr && (link->state == Link::State::kGreeting || link->last_trouble == kNoGreeting);
}

std::uint64_t Transport::sent_bytes(NodeId slot) const {
  const Link* link = find(slot);
  if (link == nullptr || link->state != Link::State::kUp) return 0;
  return link->given_bytes - std::min<std::uint64_t>(link->given_bytes, link->connection->unsent_bytes());
}

// ---- the life of a link ---------------------------------------------------------------------------------

void Transport::connect(Link& link) {
  if (stopped_ || is_silent_) return;
  link.state = Link::State::kConnecting;
  link.timer = env::TimerId::kNone;
  const std::uint64_t attempt = link.attempt = ++attempts_;
  const auto done = [this, slot = link.slot, attempt](auto connection) {
    Link* still = find(slot);  // it may be gone
    if (stopped_ || still == nullptr || still->attempt != attempt) return;
    if (!connection) return broke(*still, env::to_string(connection.error()));
    connected(*still, std::move(*connection));
  };
  network_.connect(link.address, executor_, kConnectTimeoutUs, done);
}

void Transport::connected(Link& link, std::unique_ptr<env::Connection> connection) {
  link.connection = std::move(connection);
  link.state = Link::State::kGreeting;
  Hello hello;
  hello.node = self_.node;
  hello.slot = self_.slot;
  hello.to_slot = link.slot;
  hello.cluster_id = self_.cluster_id;
  hello.incarnation = self_.incarnation;
  hello.process = self_.process;
  hello.seeds_hash = self_.seeds_hash;
  hello.shard = self_.shard;
  hello.address = self_.address;
  hello.roster = self_.roster;
  hello.padding = Slice::copy_of(std::string(kHelloPaddingBytes, '\0'));
  link.given_bytes = 0;
  link.connection->send(encode_frame(hello));
  const std::uint64_t attempt = link.attempt;
  link.timer = executor_.schedule(kTransportGreetingTimeoutUs, [this, &link, attempt] {
    if (link.attempt == attempt && link.state == Link::State::kGreeting) broke(link, kNoGreeting);
  });
  read_reply(link);
}

void Transport::abandon(NodeId slot, std::string_view why) {
  Link* link = find(slot);
  if (!stopped_ && link != nullptr && link->connection != nullptr) broke(*link, why);
}

void Transport::set_silent(bool is_silent) {
  if (std::exchange(is_silent_, is_silent) == is_silent) return;
  for (const auto& link : links_) {
    const bool was_up = link->state == Link::State::kUp;
    let_go(*link);
    if (was_up) events_.link_down(link->slot);
    connect(*link);
  }
}

// The peer says one thing on this link, its reply; after that the read only waits for the link to break.
void Transport::read_reply(Link& link) {
  // Of the same attempt, if it is still there: a connection may outlive its link for a moment.
  const auto still = [this, slot = link.slot, attempt = link.attempt]() -> Link* {
    Link* found = find(slot);
    return stopped_ || found == nullptr || found->attempt != attempt ? nullptr : found;
  };
  link.connection->read_exactly(kFrameHeaderBytes, [this, still](Result<Slice, env::NetworkError> bytes) {
    Link* at = still();
    if (at == nullptr) return;
    if (!bytes) return broke(*at, env::to_string(bytes.error()));
    const auto header = decode_frame_header(*bytes);
    if (!header) return broke(*at, "the other side does not speak Kontiki's peer protocol");
    at->connection->read_exactly(header->length, [this, still, header = *header](auto body) {
      if (Link* again = still()) replied(*again, header, body);
    });
  });
}

void Transport::replied(Link& link, const FrameHeader& header, const Result<Slice, env::NetworkError>& body) {
  if (!body) return broke(link, env::to_string(body.error()));
  const auto frame = decode_frame(header, *body);
  const auto* reply = frame ? std::get_if<HelloReply>(&*frame) : nullptr;
  if (reply == nullptr || link.state != Link::State::kGreeting) return broke(link, "unexpected frame");
  if (reply->roster != nullptr && events_.refused) events_.refused(reply->roster);
  if (!reply->accepted) {
    const std::string why = "refused: " + reply->reason;
    // Within a cluster the first refusals are steps of the handshake, and get no line in the log.
    const bool is_step = reply->roster != nullptr && link.retry_us < kRetryMaxUs;
    if (is_step) link.last_trouble = why;
    broke(link, why);
    if (is_step) link.last_trouble.clear();
    return;
  }
  link.state = Link::State::kUp;
  link.retry_us = kRetryFirstUs;
  link.last_trouble.clear();
  read_reply(link);
  events_.link_up(link.slot, reply->node);
}

void Transport::broke(Link& link, std::string_view why) {
  const bool was_up = link.state == Link::State::kUp;
  if (link.last_trouble != why) {
    log(LogLevel::kInfo, "link to peer {}: {}; trying again", link.address.text(), why);
    link.last_trouble = why;
  }
  let_go(link);
  const auto spread = static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(link.retry_us)));
  link.timer = executor_.schedule(link.retry_us / 2 + spread, [this, &link] { connect(link); });
  link.retry_us = std::min(link.retry_us * 2, kRetryMaxUs);
  if (was_up) events_.link_down(link.slot);
}

void Transport::let_go(Link& link) {
  link.attempt = ++attempts_;
  executor_.cancel(std::exchange(link.timer, env::TimerId::kNone));
  link.state = Link::State::kIdle;
  link.queued.messages.clear();
  link.queued_bytes = 0;
  // The connection may be the one whose callback runs now: it goes when the callback has returned.
  executor_.post([connection = std::move(link.connection)] {});
}

// ---- sending --------------------------------------------------------------------------------------------

void Transport::transmit(Link& link, const Frame& frame) {
  std::vector<Slice> pieces = encode_frame(frame);
  for (const Slice& piece : pieces) link.given_bytes += piece.size();
  link.connection->send(std::move(pieces));
}

void Transport::send(NodeId slot, RaftMessage message) {
  Link* link = find(slot);
  if (link == nullptr || link->state != Link::State::kUp) return;
  link->queued_bytes += payload_bytes(message);
  add_or_join(link->queued.messages, std::move(message));
}

bool Transport::send_frame(NodeId slot, const Frame& frame) {
  Link* link = find(slot);
  if (link == nullptr || link->state != Link::State::kUp) return false;
  transmit(*link, frame);
  return true;
}

void Transport::flush() {
  for (auto& link : links_) {
    auto& messages = link->queued.messages;
    if (messages.empty() || link->state != Link::State::kUp) continue;
    RaftMessages frame;
    std::size_t bytes = 0;
    for (RaftMessage& message : messages) {
      const std::size_t more = payload_bytes(message);
      const bool is_full =
          bytes + more > kFrameBytesSoft || frame.messages.size() >= options_.replicas_at_once;
      if (is_full && !frame.messages.empty()) {
        transmit(*link, std::exchange(frame, {}));
        bytes = 0;
      }
      bytes += more;
      frame.messages.push_back(std::move(message));
    }
    messages.clear();
    link->queued_bytes = 0;
    transmit(*link, std::move(frame));
  }
}

}  // namespace kontiki::multiraft

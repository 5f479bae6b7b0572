#include "broker/cluster/links/redial.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/health/status_board.h"
#include "kafka/codec.h"
#include "kafka/frame.h"
#include "kafka/messages/api_versions.h"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kRedialUs = 3'000'000;

using RedialDone = std::function<void(const std::string& failure)>;  // empty: it has worked

// Its deadline owns it.
struct Redialing {
  ShardContext& shard;
  std::shared_ptr<env::Network> network;  // outlives the connection
  RedialDone done;
  Deadlines::Id deadline = Deadlines::Id::kNone;
  std::unique_ptr<env::Connection> connection = {};

  // Requires that the caller shares the ownership.
  void end(const std::string& failure) {
    shard.deadlines().cancel(deadline);
    shard.executor().post([used = network, ended = std::move(connection)]() mutable {
      ended.reset();
    });  // its callback may be running
    if (const RedialDone once = std::exchange(done, nullptr)) once(failure);
  }
};

// A Hello would change the other broker's links. A relayed client changes nothing.
void redial_one(ShardContext& shard, const std::shared_ptr<env::Network>& network, NodeId other,
                const env::Address& address, RedialDone done) {
  const auto owner = std::make_shared<Redialing>(Redialing{shard, network, std::move(done)});
  owner->deadline = shard.deadlines().after(kRedialUs, [owner] { owner->end("no answer"); });
  const std::weak_ptr<Redialing> weak = owner;
  const auto answered = [weak](const Result<Slice, env::NetworkError>& bytes) {
    if (const auto dialing = weak.lock()) dialing->end(bytes ? "" : env::to_string(bytes.error()));
  };
  network->connect(
      address, shard.executor(), kRedialUs,
      [weak, network, other, answered](Result<std::unique_ptr<env::Connection>, env::NetworkError> made) {
        const auto dialing = weak.lock();
        if (dialing == nullptr) return;
        if (!made) return dialing->end(env::to_string(made.error()));
        ShardContext& at = dialing->shard;
        dialing->connection = std::move(*made);
        dialing->connection->send(at.node().relay_frame(other, "", {}, at.options().peer.text()));
        dialing->connection->send(kafka::encode_request(0, "kontiki", kafka::ApiVersionsRequest{}, 0));
        dialing->connection->read_exactly(kafka::kFrameSizeBytes, answered);
      });
}

}  // namespace

void redial(ShardContext& first, NodeId subject, HealthDone done) {
  struct Round {
    HealthDone done;
    std::size_t open = 1;
    std::vector<ReportedFinding> found = {};
    void one_ended() {
      if (--open == 0) done(std::move(found));
    }
  };
  const auto round = std::make_shared<Round>(Round{std::move(done)});
  const std::shared_ptr<env::Network> network = first.broker().new_peer_network();
  const NodeId self = first.self();
  for (const NodeId other : first.broker().status_board().reached()) {
    const metadata::Node* node = first.cluster().node(other);
    if (network == nullptr || node == nullptr || other == self || (subject != self && subject != other))
      continue;
    const auto address = env::parse_address(node->peer_address);
    if (!address) continue;
    ++round->open;
    redial_one(
        first, network, other, *address,
        [round, self, subject, other, at = *address](const std::string& why) {
          if (!why.empty())
            round->found.push_back(reported(
                FindingKind::kCannotReconnect, subject,
                fmt::format("broker {} cannot make a new connection to broker {} at {} ({})", self.value,
                            other.value, at.text(), why),
                "Check the certificates, the name service and the firewall. The logs of both brokers may say more."));
          round->one_ended();
        });
  }
  round->one_ended();
}

}  // namespace kontiki::broker

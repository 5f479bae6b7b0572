#include "bare_kafka.h"

#include "bare_clients.h"
#include "bare_replicas.h"

namespace kontiki::bench {

void serve_bare_kafka(const std::string& folder, std::uint16_t port) {
  constexpr std::size_t kBlockBytes = 1280;  // a request with one message of 1 KiB; larger ones take several
  constexpr std::size_t kBlocksAtOnce = 256;
  BareLog log(folder, Placement::kOverwrite);
  Followers followers(folder, Placement::kOverwrite, kBlockBytes, kBlocksAtOnce);
  BareClients clients(listen_on(port), BareAnswers(port, 1));
  while (true) {
    auto [blocks, replies] = clients.next_turn();
    if (!blocks.empty()) {
      blocks.resize((blocks.size() + kBlockBytes - 1) / kBlockBytes * kBlockBytes);
      followers.forward(blocks);
      log.append(blocks);
      followers.await_first();
    }
    for (const BareClients::Reply& reply : replies) reply.send();
  }
}

}  // namespace kontiki::bench

// ServerNetworks: how a broker is reached: by clients and by the other brokers, each with TLS where
// certificates are given for it. Owned by the Server; after the start used on shard 0.
#pragma once

#include "env/network.h"
#include "model/finding.h"
#include "posix/network/asio_network.h"
#include "posix/tls/optional_tls.h"
#include "posix/tls/tls_context.h"
#include "posix/tls/tls_network.h"
#include "server/server_config.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::server {

class ServerNetworks {
 public:
  // Ends the process (Reason::kUsage) if a certificate or key is not usable.
  explicit ServerNetworks(const ServerConfig& config);

  env::Network& plain() { return plain_; }
  env::Network& http() { return optional_clients_ ? static_cast<env::Network&>(*optional_clients_) : plain_; }
  env::Network& clients() { return is_open_inside_ ? plain_ : of(clients_); }
  env::Network& external_clients() { return of(clients_); }
  env::Network& peers() {
    return optional_peers_ ? static_cast<env::Network&>(*optional_peers_) : of(peers_);
  }

  // See broker::ClusterNode::new_peer_network().
  std::shared_ptr<env::Network> new_for_peers();

  // An error says why other brokers would refuse the certificate of this one.
  Result<void, std::string> check_peer_certificate() const;
  // Until the first of them expires; none: there are none.
  std::optional<std::int64_t> certificate_days() const;
  // Takes up certificates that were replaced, and raises findings for those that expire or are not usable. To be called every few seconds.
  void look_after_certificates(NodeId self, Findings& findings);

 private:
  struct Encrypted {
    std::string whose;
    std::unique_ptr<posix::TlsContext> context;
    std::optional<posix::TlsNetwork> network;  // none: there is no certificate
  };
  void encrypt(Encrypted& which, const posix::TlsFiles& files);
  env::Network& of(Encrypted& which) {
    return which.network ? static_cast<env::Network&>(*which.network) : plain_;
  }

  const bool is_open_inside_;
  bool has_checked_peers_ = false;
  posix::AsioNetwork plain_;
  Encrypted clients_{.whose = "clients", .context = {}, .network = {}};
  std::optional<posix::OptionalTlsNetwork> optional_clients_;  // set if clients have TLS
  std::optional<posix::OptionalTlsNetwork> optional_peers_;
  Encrypted peers_{.whose = "other brokers", .context = {}, .network = {}};
};

// The users of the file, each with a line "NAME:PASSWORD"; blank lines and those that begin with # are not
// read. An error says where it is not like that.
Result<broker::GivenUsers, std::string> read_users(const std::string& path);

}  // namespace kontiki::server

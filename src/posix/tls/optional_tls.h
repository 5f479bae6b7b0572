// OptionalTlsNetwork: the streams of another Network, encrypted or not, as the other side wants it. It serves the
// HTTP port, and the peer port while brokers get TLS one after the other. A connecting broker starts without TLS, tries
// both in turns until one works, and stays with that. The first read of a stream asks for eight bytes or more.
//
// Owned by server/, used from every shard; the networks that it is given outlive it and its connections.
#pragma once

#include "env/network.h"
#include "posix/tls/tls_network.h"

#include <chrono>
#include <map>
#include <mutex>
#include <utility>

namespace kontiki::posix {

class OptionalTlsNetwork : public env::Network {
 public:
  OptionalTlsNetwork(env::Network& plain, TlsContext& context)
      : plain_(plain), context_(context), tls_(plain, context) {}

  Result<std::unique_ptr<env::Listener>, env::NetworkError> listen(const env::Address& address,
                                                                   std::vector<env::Executor*> executors,
                                                                   Accept accept) override;
  void connect(const env::Address& address, env::Executor& executor, std::int64_t timeout_us,
               std::move_only_function<void(Result<std::unique_ptr<env::Connection>, env::NetworkError>)>
                   done) override;

 private:
  env::Network& plain_;
  TlsContext& context_;
  TlsNetwork tls_;
  // Otherwise that of connections without, to this address from this shard.
  bool is_turn_of_tls(const env::Address& address, const env::Executor& executor);

  struct Turn {
    bool is_tls = false;
    std::chrono::steady_clock::time_point since;
  };
  std::mutex mutex_;  // guards what is below
  std::map<std::pair<env::Address, const env::Executor*>, Turn> turns_;
};

}  // namespace kontiki::posix

// TlsNetwork: the streams of another Network, encrypted (TLS 1.2 and 1.3). A connection is there as soon as
// the other one's is; the two sides agree on their keys, and look at each other's certificates, when the
// first bytes are read or sent. If they do not agree, that read gets kClosed, and the log says why.
//
// Owned by server/, used from every shard; what it is given outlives it and its connections.
#pragma once

#include "env/network.h"
#include "posix/tls/tls_context.h"

namespace kontiki::posix {

class TlsNetwork : public env::Network {
 public:
  TlsNetwork(env::Network& plain, TlsContext& context) : plain_(plain), context_(context) {}

  Result<std::unique_ptr<env::Listener>, env::NetworkError> listen(const env::Address& address,
                                                                   std::vector<env::Executor*> executors,
                                                                   Accept accept) override;
  void connect(const env::Address& address, env::Executor& executor, std::int64_t timeout_us,
               std::move_only_function<void(Result<std::unique_ptr<env::Connection>, env::NetworkError>)>
                   done) override;

 private:
  env::Network& plain_;
  TlsContext& context_;
};

}  // namespace kontiki::posix

#include "posix/tls/tls_network.h"

#include "posix/tls/tls_connection.h"

#include <utility>

namespace kontiki::posix {

Result<std::unique_ptr<env::Listener>, env::NetworkError> TlsNetwork::listen(
    const env::Address& address, std::vector<env::Executor*> executors, Accept accept) {
  Accept encrypted = [this, executors, handshakes = HandshakeQueue::for_each(executors),
                      accept = std::move(accept)](std::size_t number,
                                                  std::unique_ptr<env::Connection> connection) {
    accept(number, std::make_unique<TlsConnection>(std::move(connection), *executors[number],
                                                   context_.new_ssl(TlsContext::Side::kServer), Slice(),
                                                   handshakes[number]));
  };
  return plain_.listen(address, std::move(executors), std::move(encrypted));
}

void TlsNetwork::connect(
    const env::Address& address, env::Executor& executor, std::int64_t timeout_us,
    std::move_only_function<void(Result<std::unique_ptr<env::Connection>, env::NetworkError>)> done) {
  plain_.connect(address, executor, timeout_us,
                 [this, &executor, done = std::move(done)](
                     Result<std::unique_ptr<env::Connection>, env::NetworkError> connection) mutable {
                   if (!connection) return done(unexpected(connection.error()));
                   done(std::make_unique<TlsConnection>(std::move(*connection), executor,
                                                        context_.new_ssl(TlsContext::Side::kClient)));
                 });
}

}  // namespace kontiki::posix

#include "posix/network/asio_network.h"

#include "base/check.h"
#include "base/log.h"
#include "base/rate_limit.h"
#include "posix/asio_executor_impl.h"
#include "posix/network/asio_connect.h"
#include "posix/network/asio_connection.h"
#include "posix/network/name_lookups.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <mutex>
#include <string_view>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {

using asio::ip::tcp;
using boost::system::error_code;
using env::Address;
using env::NetworkError;

namespace {

constexpr int kBacklog = 4096;
constexpr auto kAcceptPause = std::chrono::milliseconds(50);  // when no descriptor is free for a connection
constexpr int kAcceptsPerTurn = 64;

// The descriptor of a connection that no socket object owns yet.
class Accepted {
 public:
  explicit Accepted(int descriptor) : descriptor_(descriptor) {}
  Accepted(Accepted&& other) noexcept : descriptor_(other.release()) {}
  Accepted& operator=(Accepted&&) = delete;
  ~Accepted() {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  int number() const { return descriptor_; }
  int release() { return std::exchange(descriptor_, -1); }

 private:
  int descriptor_;
};

// The accepting socket, shared with its pending wait. The socket is on the first executor.
class Acceptor : public std::enable_shared_from_this<Acceptor> {
 public:
  Acceptor(std::vector<env::Executor*> executors, env::Network::Accept accept)
      : executors_(std::move(executors)),
        accept_(std::move(accept)),
        socket_(context_of(*executors_.front())),
        pause_(context_of(*executors_.front())) {}

  error_code open(const tcp::endpoint& end) {
    error_code error;
    socket_.open(end.protocol(), error);
    protocol_ = end.protocol();
    // Another acceptor has the IPv4 ones.
    if (!error && protocol_ == tcp::v6()) socket_.set_option(asio::ip::v6_only(true), error);
    if (!error) socket_.set_option(asio::socket_base::reuse_address(true), error);
    if (!error) socket_.bind(end, error);
    if (!error) socket_.listen(kBacklog, error);
    if (!error) socket_.non_blocking(true, error);
    return error;
  }

  std::uint16_t port() const {
    error_code error;
    return socket_.local_endpoint(error).port();
  }

  void wait() {
    const std::lock_guard lock(mutex_);
    if (!open_) return;
    socket_.async_wait(tcp::acceptor::wait_read, [self = shared_from_this()](const error_code&) {
      if (self->accept_some()) {
        self->wait();
      } else {
        self->wait_longer();
      }
    });
  }

  void close() {
    const std::lock_guard lock(mutex_);
    open_ = false;
    error_code ignored;
    socket_.close(ignored);
    pause_.cancel();
  }

 private:
  // By hand and not by async_accept, so that no queued operation of one io_context ever owns a socket of
  // another. False when the system has no descriptor or memory for one more connection.
  bool accept_some() {
    const std::lock_guard lock(mutex_);
    for (int i = 0; open_ && i < kAcceptsPerTurn; ++i) {
      const int descriptor =
          ::accept4(socket_.native_handle(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
      if (descriptor >= 0) {
        hand_over(next_++ % executors_.size(), Accepted(descriptor));
      } else if (errno == EAGAIN) {
        return true;
      } else if (errno != EINTR && errno != ECONNABORTED) {
        warn_of(errno);
        return false;
      }
    }
    return true;
  }

  void warn_of(int error) {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    if (warnings_.allows(std::chrono::duration_cast<std::chrono::microseconds>(now).count()))
      log(LogLevel::kWarning,
          "Port {} accepts no connections: {}. Check the limit of open files (ulimit -n) and the free memory.",
          port(), std::generic_category().message(error));
  }

  void hand_over(std::size_t number, Accepted accepted) {
    auto task = [weak = weak_from_this(), number, accepted = std::move(accepted)]() mutable {
      const auto self = weak.lock();
      if (!self || !self->open_) return;
      error_code error;
      tcp::socket socket(context_of(*self->executors_[number]));
      socket.assign(self->protocol_, accepted.number(), error);
      if (error) return;
      accepted.release();
      self->accept_(number, std::make_unique<AsioConnection>(std::move(socket)));
    };
    executors_[number]->post(std::move(task));
  }

  // The connection stays in the kernel's queue, and trying again at once would spin.
  void wait_longer() {
    const std::lock_guard lock(mutex_);
    if (!open_) return;
    pause_.expires_after(kAcceptPause);
    pause_.async_wait([self = shared_from_this()](const error_code&) { self->wait(); });
  }

  const std::vector<env::Executor*> executors_;
  const env::Network::Accept accept_;
  tcp protocol_ = tcp::v4();
  std::atomic<bool> open_{true};
  std::mutex mutex_;  // guards the four below: the Listener may be destroyed on any thread
  tcp::acceptor socket_;
  asio::steady_timer pause_;
  std::size_t next_ = 0;
  RateLimit warnings_;
};

class AsioListener : public env::Listener {
 public:
  AsioListener(std::vector<std::shared_ptr<Acceptor>> acceptors, Address address)
      : acceptors_(std::move(acceptors)), address_(std::move(address)) {}
  ~AsioListener() override {
    for (const auto& acceptor : acceptors_) acceptor->close();
  }
  Address address() const override { return address_; }

 private:
  const std::vector<std::shared_ptr<Acceptor>> acceptors_;  // one for each address that the name stands for
  const Address address_;
};

using Ends = std::vector<tcp::endpoint>;
using Acceptors = std::vector<std::shared_ptr<Acceptor>>;

// As somebody on another machine may call it: the name may stand for a loopback address here all the same.
bool is_own_name(const std::string& host) {
  std::array<char, 256> own{};
  if (::gethostname(own.data(), own.size() - 1) != 0) return false;
  const std::string_view name(own.data());
  return host == name || host.substr(0, host.find('.')) == name.substr(0, name.find('.'));
}

bool is_literal(const Address& address) {
  error_code error;
  asio::ip::make_address(address.host, error);
  return !error;
}

Ends everywhere(std::uint16_t port) {
  return {tcp::endpoint(tcp::v4(), port), tcp::endpoint(tcp::v6(), port)};
}

bool is_everywhere(const tcp::endpoint& end) {
  return end.address().is_unspecified();
}

bool is_loopback(const Ends& ends) {
  return std::ranges::all_of(ends, [](const tcp::endpoint& end) { return end.address().is_loopback(); });
}

// What to bind for a name. Debian's /etc/hosts has 127.0.1.1 for the machine's own, where nobody else could
// connect: it stands for all addresses of the machine. Blocks on the name service, which is fine at start-up.
Result<Ends, NetworkError> local_ends(asio::io_context& context, const Address& address) {
  if (address.host.empty()) return everywhere(address.port);
  if (is_literal(address)) {
    const tcp::endpoint end(asio::ip::make_address(address.host), address.port);
    return is_everywhere(end) ? everywhere(address.port) : Ends{end};
  }
  error_code error;
  tcp::resolver resolver(context);
  const auto found =
      resolver.resolve(address.host, std::to_string(address.port), tcp::resolver::passive, error);
  if (error || found.empty()) return unexpected(NetworkError::kBadAddress);
  Ends ends;
  for (const auto& entry : found)
    if (std::ranges::find(ends, entry.endpoint()) == ends.end()) ends.push_back(entry.endpoint());
  return is_loopback(ends) && is_own_name(address.host) ? everywhere(address.port) : ends;
}

// At all of these that the machine has: it may know only one of those that `localhost` stands for.
Result<Acceptors, NetworkError> open_all(const Ends& ends, const std::vector<env::Executor*>& executors,
                                         const env::Network::Accept& accept) {
  Acceptors acceptors;
  NetworkError missing{};
  for (tcp::endpoint end : ends) {
    if (!acceptors.empty()) end.port(acceptors.front()->port());
    auto acceptor = std::make_shared<Acceptor>(executors, accept);
    const error_code error = acceptor->open(end);
    if (!error) {
      acceptors.push_back(std::move(acceptor));
      continue;
    }
    missing = network_error_of(error);
    // Where any port would do, the one that the first address got may be taken at the next.
    const bool may_lack = missing == NetworkError::kNotLocal || (end.port() != ends.front().port());
    const bool has_ipv4 = is_everywhere(end) && !acceptors.empty();
    if (!may_lack && !has_ipv4) return unexpected(missing);
    if (!may_lack)
      log(LogLevel::kWarning, "listening on port {} with IPv4 only: with IPv6, {}", end.port(),
          env::to_string(missing));
  }
  if (acceptors.empty()) return unexpected(missing);
  return acceptors;
}

}  // namespace

AsioNetwork::AsioNetwork(std::int64_t unheard_us)
    : unheard_us_(unheard_us), names_(std::make_shared<NameLookups>()) {}

Result<std::unique_ptr<env::Listener>, NetworkError> AsioNetwork::listen(
    const Address& address, std::vector<env::Executor*> executors, Accept accept) {
  CHECK(!executors.empty());
  const auto ends = local_ends(context_of(*executors.front()), address);
  if (!ends) return unexpected(ends.error());
  auto acceptors = open_all(*ends, executors, accept);
  // Others reach this machine by a name that stands for a gateway, say.
  const bool is_elsewhere = !acceptors && acceptors.error() == NetworkError::kNotLocal && !is_loopback(*ends);
  if (is_elsewhere && !is_literal(address)) {
    log(LogLevel::kInfo, "{} is not an address of this machine, so the broker listens on all addresses",
        address.host);
    acceptors = open_all(everywhere(address.port), executors, accept);
  }
  if (!acceptors) return unexpected(acceptors.error());
  for (const auto& acceptor : *acceptors) acceptor->wait();
  const Address bound{address.host, acceptors->front()->port()};
  return std::make_unique<AsioListener>(std::move(*acceptors), bound);
}

void AsioNetwork::connect(const Address& address, env::Executor& executor, std::int64_t timeout_us,
                          ConnectDone done) {
  executor.post([&context = context_of(executor), names = names_, address, timeout_us,
                 unheard_us = unheard_us_, done = std::move(done)]() mutable {
    connect_tcp(context, *names, address, timeout_us, unheard_us, std::move(done));
  });
}

std::uint64_t AsioNetwork::receives() {
  return AsioConnection::receives();
}

std::uint64_t AsioNetwork::transferred_bytes() {
  return AsioConnection::transferred_bytes();
}

}  // namespace kontiki::posix

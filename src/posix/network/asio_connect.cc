#include "posix/network/asio_connect.h"

#include "posix/network/asio_connection.h"

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <utility>
#include <vector>

namespace kontiki::posix {

using asio::ip::tcp;
using boost::system::error_code;
using env::NetworkError;

NetworkError network_error_of(const error_code& error) {
  namespace e = boost::asio::error;
  if (error.category() == e::get_netdb_category() || error.category() == e::get_addrinfo_category())
    return NetworkError::kBadAddress;
  switch (error.value()) {
    case e::connection_refused:
      return NetworkError::kRefused;
    case e::address_in_use:
      return NetworkError::kAddressInUse;
    case e::access_denied:
      return NetworkError::kDenied;
    case e::timed_out:
      return NetworkError::kTimedOut;
    case e::connection_reset:
    case e::connection_aborted:
      return NetworkError::kClosed;
    case EADDRNOTAVAIL:
    case e::address_family_not_supported:
      return NetworkError::kNotLocal;
    case e::invalid_argument:
      return NetworkError::kBadAddress;
    default:
      return NetworkError::kUnreachable;
  }
}

namespace {

// Otherwise TCP goes on for a quarter of an hour where a path has silently gone, as when a firewall forgets a
// connection that was idle, while others to the same machine work (RFC 5482).
void end_when_nothing_arrives(tcp::socket& socket, std::int64_t timeout_us) {
  const auto timeout_ms = static_cast<unsigned>(timeout_us / 1000);
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

// Where the first of two name servers is down, the resolver asks the second after 5 s.
constexpr std::int64_t kLookUpTimeoutUs = 30'000'000;

// One connect on its way, shared by its pending operations. Lives on the executor it was asked for.
class Connecting : public std::enable_shared_from_this<Connecting> {
 public:
  Connecting(LoopContext& context, std::int64_t unheard_us, ConnectDone done)
      : context_(context),
        socket_(context),
        deadline_(context),
        unheard_us_(unheard_us),
        done_(std::move(done)) {}

  void start(NameLookups& names, const env::Address& address, std::int64_t timeout_us) {
    auto self = shared_from_this();
    timeout_us_ = timeout_us;
    error_code not_numeric;
    const auto ip = asio::ip::make_address(address.host, not_numeric);
    if (!not_numeric) {
      end_after(timeout_us);
      socket_.async_connect(tcp::endpoint(ip, address.port),
                            [self](const error_code& error) { self->finish(error); });
      return;
    }
    end_after(kLookUpTimeoutUs);
    names.look_up(address.host, context_, [self, port = address.port](const NameLookups::Answer& answer) {
      self->resolved(answer, port);
    });
  }

 private:
  void end_after(std::int64_t us) {
    deadline_.expires_after(std::chrono::microseconds(us));
    deadline_.async_wait([self = shared_from_this()](const error_code& error) {
      if (!error) self->finish(asio::error::timed_out);
    });
  }

  void resolved(const NameLookups::Answer& answer, std::uint16_t port) {
    if (finished_) return;
    if (answer.error) return finish(answer.error);
    std::vector<tcp::endpoint> ends;
    for (const asio::ip::address& address : answer.addresses) ends.emplace_back(address, port);
    deadline_.cancel();
    const auto self = shared_from_this();
    asio::async_connect(
        socket_, ends,
        [self](const error_code&, const tcp::endpoint&) {
          self->try_next_after(self->timeout_us_);
          return true;
        },
        [self](const error_code& failed, const tcp::endpoint&) {
          self->finish(failed == asio::error::operation_aborted ? asio::error::timed_out : failed);
        });
  }

  // Each of the addresses has its own time: one that does not answer must not hide one that would.
  void try_next_after(std::int64_t us) {
    deadline_.expires_after(std::chrono::microseconds(us));
    deadline_.async_wait([self = shared_from_this()](const error_code& error) {
      const bool is_for_next = self->deadline_.expiry() > std::chrono::steady_clock::now();
      error_code ignored;
      if (!error && !self->finished_ && !is_for_next) self->socket_.cancel(ignored);
    });
  }

  void finish(const error_code& error) {
    if (std::exchange(finished_, true)) return;
    deadline_.cancel();
    auto done = std::move(done_);
    if (!error) {
      end_when_nothing_arrives(socket_, unheard_us_);
      ::fcntl(socket_.native_handle(), F_SETFD, FD_CLOEXEC);  // a child of a command must not keep it open
      return done(std::make_unique<AsioConnection>(std::move(socket_)));
    }
    error_code ignored;
    socket_.close(ignored);
    done(unexpected(network_error_of(error)));
  }

  LoopContext& context_;
  tcp::socket socket_;
  asio::steady_timer deadline_;
  const std::int64_t unheard_us_;
  std::int64_t timeout_us_ = 0;
  ConnectDone done_;
  bool finished_ = false;
};

}  // namespace

void connect_tcp(LoopContext& context, NameLookups& names, const env::Address& address,
                 std::int64_t timeout_us, std::int64_t unheard_us, ConnectDone done) {
  std::make_shared<Connecting>(context, unheard_us, std::move(done))->start(names, address, timeout_us);
}

}  // namespace kontiki::posix

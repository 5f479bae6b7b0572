#include "client/connection/reach.h"

#include "env/network.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <netdb.h>
#include <poll.h>
#include <sstream>
#include <sys/socket.h>
#include <unistd.h>

namespace kontiki::client {
namespace {

constexpr int kConnectMs = 1000;
constexpr std::size_t kBrokersTried = 10;

// 0, or the number of the system's error.
int try_to_connect(const addrinfo& to) {
  const int fd = ::socket(to.ai_family, to.ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, to.ai_protocol);
  if (fd < 0) return errno;
  int error = ::connect(fd, to.ai_addr, to.ai_addrlen) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    pollfd one{.fd = fd, .events = POLLOUT, .revents = 0};
    socklen_t size = sizeof error;
    if (::poll(&one, 1, kConnectMs) != 1 || ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
      error = ETIMEDOUT;
  }
  ::close(fd);
  return error;
}

struct Attempt {
  bool is_refused = false;
  std::string error;  // empty: it can be connected to
};

Attempt attempt(const env::Address& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error =
          ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found);
      error != 0)
    return {.error = ::gai_strerror(error)};
  Attempt attempt{.is_refused = true, .error = {}};
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    const int error = try_to_connect(*one);
    attempt.is_refused = attempt.is_refused && error == ECONNREFUSED;
    attempt.error = error == 0 ? "" : std::strerror(error);
    if (error == 0) break;
  }
  ::freeaddrinfo(found);
  return attempt;
}

}  // namespace

bool nobody_listens(const std::string& addresses) {
  std::istringstream all(addresses);
  for (std::string text; std::getline(all, text, ',');) {
    const auto address = env::parse_address(text);
    if (!address || !attempt(*address).is_refused) return false;
  }
  return true;
}

std::string out_of_reach(const std::vector<BrokerInfo>& brokers) {
  std::string closed;
  for (std::size_t i = 0; i < std::min(kBrokersTried, brokers.size()); ++i) {
    const auto address = env::parse_address(brokers[i].address);
    const std::string error = address ? attempt(*address).error : address.error();
    if (!error.empty())
      closed += fmt::format("{}broker {} at {} ({})", closed.empty() ? "" : ", ", brokers[i].id,
                            brokers[i].address, error);
  }
  if (closed.empty()) return closed;
  return fmt::format(
      "this machine cannot connect to {}; the cluster gives this address to clients, so check that "
      "the broker runs and that its --advertised is right",
      closed);
}

}  // namespace kontiki::client

// Connects blocking TCP sockets, for drivers that speak a protocol themselves.
#pragma once

#include "driver.h"
#include "env/network.h"

#include <fmt/format.h>

#include <array>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace kontiki::bench {

// The caller closes the descriptor.
inline int connect_tcp(const std::string& address) {
  const auto parsed = env::parse_address(address);
  if (!parsed) fail(parsed.error());
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  ::getaddrinfo(parsed->host.c_str(), std::to_string(parsed->port).c_str(), &hints, &found);
  int fd = -1;
  for (const addrinfo* one = found; one != nullptr && fd < 0; one = one->ai_next) {
    fd = ::socket(one->ai_family, one->ai_socktype | SOCK_CLOEXEC, one->ai_protocol);
    if (::connect(fd, one->ai_addr, one->ai_addrlen) == 0) break;
    ::close(std::exchange(fd, -1));
  }
  if (found != nullptr) ::freeaddrinfo(found);
  if (fd < 0) fail(fmt::format("cannot connect to {}", address));
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

inline void send_text(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t sent = ::send(fd, text.data(), text.size(), MSG_NOSIGNAL);
    if (sent <= 0) fail("a server closed its connection");
    text.remove_prefix(static_cast<std::size_t>(sent));
  }
}

// Waits for some bytes, 30 s at most, and appends them to `text`.
inline void receive_text(int fd, std::string& text) {
  pollfd readable{fd, POLLIN, 0};
  if (::poll(&readable, 1, 30'000) == 0) fail("a server did not answer within 30 s");
  std::array<char, 4096> bytes{};
  const ssize_t got = ::recv(fd, bytes.data(), bytes.size(), 0);
  if (got <= 0) fail("a server closed its connection");
  text.append(bytes.data(), static_cast<std::size_t>(got));
}

}  // namespace kontiki::bench

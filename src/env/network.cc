#include "env/network.h"

#include "base/without_password.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <system_error>
#include <utility>

namespace kontiki::env {

std::string Address::text() const {
  const std::string end = ":" + std::to_string(port);
  return host.contains(':') ? "[" + host + "]" + end : host + end;
}

void Connection::read_rest(Buffer into, std::size_t have, ReadDone done) {
  const std::size_t lacking = into.size() - have;
  read_exactly(lacking, [all = std::move(into), have,
                         done = std::move(done)](Result<Slice, NetworkError> rest) mutable {
    if (!rest) return done(std::move(rest));
    copy_bytes(rest->bytes(), all.data() + have);
    done(Slice(all));
  });
}

Result<Address, std::string> parse_address(std::string_view text) {
  const auto bad = [&] {
    return unexpected<std::string>(
        fmt::format("must be HOST:PORT, such as localhost:9092, not '{}'", without_password(text)));
  };
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return bad();
  std::string_view host = text.substr(0, colon);
  const std::string_view port = text.substr(colon + 1);
  if (host.front() == '[') {
    if (host.size() < 3 || host.back() != ']') return bad();
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return bad();  // an IPv6 address without its brackets: which colon begins the port is a guess
  }
  if (host.find_first_of(" \t,/") != std::string_view::npos) return bad();
  Address address{std::string(host), 0};
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), address.port);
  if (port.empty() || error != std::errc{} || end != port.data() + port.size()) return bad();
  return address;
}

const char* to_string(NetworkError error) {
  switch (error) {
    case NetworkError::kRefused:
      return "connection refused";
    case NetworkError::kUnreachable:
      return "unreachable";
    case NetworkError::kClosed:
      return "connection closed";
    case NetworkError::kAddressInUse:
      return "address already in use";
    case NetworkError::kBadAddress:
      return "address cannot be resolved";
    case NetworkError::kNotLocal:
      return "this machine has no such address";
    case NetworkError::kTimedOut:
      return "timed out";
    case NetworkError::kDenied:
      return "permission denied";
  }
  return "unknown error";
}

}  // namespace kontiki::env

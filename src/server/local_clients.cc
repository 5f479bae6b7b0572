#include "server/local_clients.h"

#include "base/log.h"
#include "server/key_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <fstream>
#include <optional>
#include <sstream>

namespace kontiki::server {
namespace {

std::string address_text(int family, const void* address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(family, address, text.data(), text.size());
}

// As a connection's address is spelled.
std::optional<std::string> plain_address(const std::string& text) {
  in6_addr address{};
  for (const int family : {AF_INET, AF_INET6})
    if (::inet_pton(family, text.c_str(), &address) == 1) return address_text(family, &address);
  return std::nullopt;
}

// Docker forwards a published port from this address.
std::optional<std::string> default_gateway() {
  std::ifstream routes("/proc/net/route");
  for (std::string line; std::getline(routes, line);) {
    std::string device;
    std::string destination;
    in_addr router{};
    std::istringstream(line) >> device >> destination >> std::hex >> router.s_addr;
    if (destination == "00000000" && router.s_addr != 0) return address_text(AF_INET, &router);
  }
  return std::nullopt;
}

}  // namespace

ConfigResult set_local_clients(ServerConfig& config, const std::string& value) {
  config.http_local.clear();
  if (value == "none") return {};
  for (std::size_t begin = 0; begin <= value.size();) {
    const std::size_t end = std::min(value.find(',', begin), value.size());
    const std::string word = value.substr(begin, end - begin);
    const auto client = word == "localhost" || word == "gateway" ? word : plain_address(word);
    if (!client)
      return wrong(
          fmt::format("must be none, or a list of localhost, gateway and IP addresses, but has '{}'", word));
    config.http_local.push_back(*client);
    begin = end + 1;
  }
  return {};
}

std::vector<std::string> local_clients_of(const ServerConfig& config) {
  std::vector<std::string> clients = config.http_local;
  if (std::erase(clients, "gateway") == 0) return clients;
  if (const auto gateway = default_gateway()) {
    clients.push_back(*gateway);
  } else {
    log(LogLevel::kWarning,
        "--http-local names the gateway, but this machine has no default route for IPv4.");
  }
  return clients;
}

}  // namespace kontiki::server

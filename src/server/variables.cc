#include "server/variables.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace kontiki::server {
namespace {

constexpr auto kVariablesOfOthers = std::to_array<std::string_view>({
    // The commands and the libraries read these.
    "KONTIKI_CLIENT_CONFIG",
    "KONTIKI_PROFILE",
    "KONTIKI_RELOADER",
    "KONTIKI_SHARE_SESSIONS",
    "KONTIKI_URL",
    // A job of `--exec` gets these.
    "KONTIKI_AFTER",
    "KONTIKI_BATCH",
    "KONTIKI_DELIVERY",
    "KONTIKI_KEY",
    "KONTIKI_OFFSET",
    "KONTIKI_PARTITION",
    "KONTIKI_TOPIC",
    // Tests have these, and those that begin with KONTIKI_TEST_.
    "KONTIKI_REWRITE",
    "KONTIKI_SOURCE_DIR",
});

// Such as KONTIKI_SERVICE_HOST, KONTIKI_SERVICE_PORT_HTTP, KONTIKI_PORT=tcp://... and KONTIKI_0_PORT_9092_TCP_ADDR.
bool describes_service(std::string_view name, std::string_view value) {
  constexpr std::string_view kPortInName = "_PORT_";
  const std::size_t port = name.rfind(kPortInName);
  const std::string_view rest =
      port == name.npos ? std::string_view() : name.substr(port + kPortInName.size());
  return name.ends_with("_SERVICE_HOST") || name.contains("_SERVICE_PORT") ||
         (name.ends_with("_PORT") && value.contains("://")) ||
         (!rest.empty() && std::isdigit(static_cast<unsigned char>(rest.front())) != 0);
}

}  // namespace

bool is_variable_of_others(std::string_view name, std::string_view value) {
  return std::ranges::contains(kVariablesOfOthers, name) || name.starts_with("KONTIKI_TEST_") ||
         describes_service(name, value);
}

}  // namespace kontiki::server

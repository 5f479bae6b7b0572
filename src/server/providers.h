// Providers: the identity providers whose tokens the broker takes. Owned by the Server; used from any thread.
#pragma once

#include "server/provider_keys.h"
#include "server/server_config.h"

#include <cstdint>
#include <list>
#include <string_view>
#include <vector>

namespace kontiki::server {

class Providers {
 public:
  // Ends the process (Reason::kUsage) if a file is not usable. `disk` outlives it.
  Providers(const ServerConfig& config, env::Disk& disk);

  // Once the data folder is the broker's.
  void start();
  void read_again();
  // A sasl::CheckToken. Only the keys and the rules of the token's own issuer apply.
  Result<sasl::Token, sasl::TokenError> check(std::string_view token, std::int64_t wall_ms);
  // Requires that the settings have this issuer.
  ProviderKeys& of_issuer(const std::string& issuer);
  // A sasl::ReportKeys.
  std::vector<sasl::KeysReport> report();

 private:
  std::list<ProviderKeys> all_;  // not empty
};

}  // namespace kontiki::server

#include "server/providers.h"

#include "base/check.h"
#include "base/utf8.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>

namespace kontiki::server {

Providers::Providers(const ServerConfig& config, env::Disk& disk) {
  auto providers = providers_of(config.oauth);
  if (!providers) fatal(Reason::kUsage, providers.error());
  for (OauthConfig& one : *providers) all_.emplace_back(std::move(one), all_.size(), config.data_dir, disk);
}

void Providers::start() {
  for (ProviderKeys& one : all_) one.start();
}

void Providers::read_again() {
  for (ProviderKeys& one : all_) one.read_again();
}

Result<sasl::Token, sasl::TokenError> Providers::check(std::string_view token, std::int64_t wall_ms) {
  constexpr std::size_t kShownIssuerBytesMax = 200;
  const std::string issuer = all_.size() == 1 ? std::string() : sasl::unchecked_issuer(token);
  if (issuer.empty()) return all_.front().check(token, wall_ms);
  std::vector<std::string> taken;
  for (ProviderKeys& one : all_) {
    if (one.issuer() == issuer) return one.check(token, wall_ms);
    taken.push_back(one.issuer());
  }
  return unexpected(sasl::TokenError{fmt::format("the token has the issuer {:?}, and the broker takes {}",
                                                 short_text(issuer, kShownIssuerBytesMax), taken)});
}

ProviderKeys& Providers::of_issuer(const std::string& issuer) {
  const auto found = std::ranges::find(all_, issuer, &ProviderKeys::issuer);
  CHECK(found != all_.end(), "the settings have this issuer");
  return *found;
}

std::vector<sasl::KeysReport> Providers::report() {
  std::vector<sasl::KeysReport> reports;
  for (ProviderKeys& one : all_) reports.push_back(one.report());
  return reports;
}

}  // namespace kontiki::server

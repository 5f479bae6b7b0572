#include "server/server_networks.h"

#include "base/check.h"
#include "base/log.h"
#include "cli/text_file.h"
#include "sasl/scram.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

namespace kontiki::server {
namespace {

constexpr std::int64_t kDayUs = 86'400'000'000;
constexpr std::int64_t kDaysToRenew = 14;

}  // namespace

ServerNetworks::ServerNetworks(const ServerConfig& config) : is_open_inside_(config.only_external_log_in) {
  encrypt(clients_, config.client_tls);
  encrypt(peers_, config.peer_tls);
  if (clients_.context != nullptr) optional_clients_.emplace(plain_, *clients_.context);
  if (config.peer_tls_optional) optional_peers_.emplace(plain_, *peers_.context);
}

void ServerNetworks::encrypt(Encrypted& which, const posix::TlsFiles& files) {
  if (files.certificate.empty()) return;
  auto context = posix::TlsContext::open(files);
  if (!context) fatal(Reason::kUsage, fmt::format("No TLS for {}: {}.", which.whose, context.error()));
  which.context = std::move(*context);
  which.network.emplace(plain_, *which.context);
}

std::optional<std::int64_t> ServerNetworks::certificate_days() const {
  std::optional<std::int64_t> days;
  for (const Encrypted* which : {&clients_, &peers_})
    if (which->context != nullptr)
      days = std::min(days.value_or(which->context->days_left()), which->context->days_left());
  return days;
}

void ServerNetworks::look_after_certificates(std::int64_t now_us) {
  for (Encrypted* which : {&clients_, &peers_}) {
    if (which->context == nullptr) continue;
    const auto refreshed = which->context->refresh();
    const std::string error = refreshed ? "" : refreshed.error();
    if (std::exchange(which->last_error, error) != error && !error.empty())
      log(LogLevel::kWarning, "the new certificate for {} is not used, and the old one stays in use: {}",
          which->whose, error);
    const std::int64_t days = which->context->days_left();
    if (refreshed && *refreshed) {
      log(LogLevel::kInfo, "new certificate for {}, valid for {} days", which->whose, days);
      which->warned_us = 0;
    }
    if (days >= kDaysToRenew || (which->warned_us != 0 && now_us - which->warned_us < kDayUs)) continue;
    which->warned_us = now_us;
    log(LogLevel::kWarning, "the certificate for {} {}: replace its file, a restart is not needed",
        which->whose, days < 0 ? std::string("has expired") : fmt::format("expires in {} days", days));
  }
}

namespace {

void warn_of_spaces(const std::string& what, const std::string& text) {
  const bool begins = text.starts_with(' ') || text.starts_with('\t');
  if (begins || text.ends_with(' ') || text.ends_with('\t'))
    log(LogLevel::kWarning, "{} {} with a space, which belongs to it", what, begins ? "begins" : "ends");
}

}  // namespace

Result<broker::GivenUsers, std::string> read_users(const std::string& path) {
  const auto wrong = [&](const std::string& what) { return unexpected(path + what); };
  const auto text = cli::read_text(path, "the users");
  if (!text) return wrong(": " + text.error());
  std::istringstream file(*text);
  broker::GivenUsers users;
  std::string line;
  for (int number = 1; std::getline(file, line); ++number) {
    if (line.find_first_not_of(" \t") == line.npos || line.starts_with('#')) continue;
    const std::size_t colon = line.find(':');
    if (colon == 0 || colon == line.npos || colon + 1 == line.size())
      return wrong(fmt::format(":{}: must be NAME:PASSWORD", number));
    const auto [user, is_new] = users.try_emplace(line.substr(0, colon));
    if (!is_new) return wrong(fmt::format(":{}: the user {} is listed twice", number, user->first));
    warn_of_spaces(fmt::format("{}:{}: the name \"{}\"", path, number, user->first), user->first);
    warn_of_spaces(fmt::format("{}:{}: the password of {}", path, number, user->first),
                   line.substr(colon + 1));
    user->second = sasl::credentials_of(line.substr(colon + 1));
  }
  if (users.empty()) return wrong(": names no user, so nobody could log in and make one");
  return users;
}

}  // namespace kontiki::server

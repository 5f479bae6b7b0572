#include "server/server_networks.h"

#include "base/check.h"
#include "base/log.h"
#include "cli/text_file.h"
#include "posix/tls/peer_certificate.h"
#include "sasl/scram.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

namespace kontiki::server {
namespace {

constexpr std::int64_t kDaysToRenew = 14;

// A broker has two contexts, and one finding of each kind.
void add_certificate_fault(std::vector<Finding>& of_kind, Finding finding) {
  if (of_kind.empty()) return of_kind.push_back(std::move(finding));
  of_kind.front().text += "; " + finding.text;
}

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

Result<void, std::string> ServerNetworks::check_peer_certificate() const {
  if (peers_.context == nullptr) return {};
  return posix::check_peer_certificate(*peers_.context);
}

std::optional<std::int64_t> ServerNetworks::certificate_days() const {
  std::optional<std::int64_t> days;
  for (const Encrypted* which : {&clients_, &peers_})
    if (which->context != nullptr)
      days = std::min(days.value_or(which->context->days_left()), which->context->days_left());
  return days;
}

// A broker with --peer-tls-optional needs several tries for a link, so one failure says nothing.
std::shared_ptr<env::Network> ServerNetworks::new_for_peers() {
  if (optional_peers_) return nullptr;
  struct Fresh {
    posix::AsioNetwork plain;
    std::optional<posix::TlsNetwork> encrypted;
  };
  const auto fresh = std::make_shared<Fresh>();
  if (peers_.context == nullptr) return {fresh, &fresh->plain};
  return {fresh, &fresh->encrypted.emplace(fresh->plain, *peers_.context)};
}

void ServerNetworks::look_after_certificates(NodeId self, Findings& findings) {
  using enum FindingKind;
  std::map<FindingKind, std::vector<Finding>> found{
      {kCertificateExpires, {}}, {kCertificateExpired, {}}, {kCannotReconnect, {}}};
  const auto add = [&](FindingKind kind, const std::string& text) {
    add_certificate_fault(found[kind],
                          {kind, self, {}, text, "Replace the file. The broker needs no restart for that."});
  };
  for (const Encrypted* which : {&clients_, &peers_}) {
    if (which->context == nullptr) continue;
    const auto refreshed = which->context->refresh();
    if (!refreshed)
      add(kCannotReconnect,
          fmt::format("broker {} keeps its old certificate for {}, and could not start with the new one: {}",
                      self.value, which->whose, refreshed.error()));
    const posix::CertificateExpiry expiry = which->context->expiry();
    if (refreshed && *refreshed)
      log(LogLevel::kInfo, "new certificate for {}, valid for {} days", which->whose, expiry.days);
    if (which == &peers_ && (!std::exchange(has_checked_peers_, true) || (refreshed && *refreshed)))
      if (const auto usable = check_peer_certificate(); !usable)
        log(LogLevel::kWarning, "{}", usable.error());
    if (expiry.days >= kDaysToRenew) continue;
    const posix::TlsFiles& files = which->context->files();
    const std::string what =
        fmt::format("the {} {} in {}, which broker {} uses for {},",
                    expiry.is_authority ? "authority" : "certificate", expiry.subject,
                    expiry.is_authority ? files.authorities : files.certificate, self.value, which->whose);
    if (expiry.days >= 0) {
      add(kCertificateExpires, fmt::format("{} expires in {} days", what, expiry.days));
      continue;
    }
    add(kCertificateExpired, what + " has expired");
    if (which == &peers_ && !optional_peers_)
      add(kCannotReconnect,
          fmt::format("broker {} could not connect to the other brokers again: {} has expired", self.value,
                      expiry.subject));
  }
  for (auto& [kind, of_kind] : found) findings.replace(kind, std::move(of_kind));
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

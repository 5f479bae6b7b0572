#include "gateway/calls/begun_login.h"

#include "base/check.h"
#include "gateway/calls/call.h"
#include "sasl/crypto.h"
#include "sasl/jose.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

namespace kontiki::gateway {
namespace {

// The state follows, so that two tabs have two cookies.
constexpr std::string_view kLoginCookiePrefix = "kontiki-login-";
// As a part of a query. nginx takes 4 KiB for the head of an answer, which may also have the reason of a refusal.
constexpr std::size_t kPageBytesMax = 1500;
constexpr std::size_t kLoginSecretBytes = 32;

std::string sha256_base64url(std::string_view text) {
  return sasl::to_base64url(sasl::hash(ScramMechanism::kSha256, text));
}

}  // namespace

std::string kept_page(std::string_view asked) {
  if (!asked.starts_with("#/")) return {};
  std::string page;
  for (const char c : asked) page += c > ' ' && c <= '~' ? std::string(1, c) : url_encoded({&c, 1});
  return url_encoded(page).size() <= kPageBytesMax ? page : std::string();
}

BegunLogin BegunLogin::begin(std::string_view page, std::int64_t wall_ms) {
  auto begun =
      parse(fmt::format("{}.{}.{}", wall_ms, sasl::to_base64url(sasl::random_bytes(kLoginSecretBytes)),
                        sasl::to_base64url(kept_page(page))));
  CHECK(begun.has_value(), "a new cookie can be read");
  return std::move(*begun);
}

std::optional<BegunLogin> BegunLogin::parse(std::string_view value) {
  BegunLogin begun;
  const auto page = sasl::from_base64url(value.substr(value.rfind('.') + 1));
  if (!page || std::from_chars(value.data(), value.data() + value.size(), begun.began_ms_).ec != std::errc())
    return std::nullopt;
  begun.value_ = value;
  begun.page_ = kept_page(*page);
  return begun;
}

std::vector<BegunLogin> BegunLogin::all_in(const http::Request& request) {
  std::vector<BegunLogin> all;
  for_each_cookie(request, kLoginCookiePrefix, [&](std::string_view rest) {
    const std::size_t equals = rest.find('=');
    auto begun = equals == rest.npos ? std::nullopt : parse(rest.substr(equals + 1));
    if (begun && begun->state() == rest.substr(0, equals)) all.push_back(std::move(*begun));
  });
  std::ranges::sort(all, std::greater(), &BegunLogin::began_ms_);
  return all;
}

std::string BegunLogin::derived(std::string_view purpose) const {
  return sasl::to_base64url(sasl::hmac(ScramMechanism::kSha256, value_, purpose));
}

std::string BegunLogin::state() const {
  return derived("state");
}

std::string BegunLogin::nonce() const {
  return derived("nonce");
}

std::string BegunLogin::verifier() const {
  return derived("verifier");
}

std::string BegunLogin::challenge() const {
  return sha256_base64url(verifier());
}

// Without a Path, the browser takes the folder of the request. That is api/session, below whatever prefix a proxy has.
// A Strict cookie would not come back from the provider's site.
std::string BegunLogin::cookie(bool is_https) const {
  return fmt::format("{}{}={}; Max-Age={}; HttpOnly; SameSite=Lax{}", kLoginCookiePrefix, state(), value_,
                     kLifeMs / 1000, is_https ? "; Secure" : "");
}

std::string BegunLogin::cookie_removal() const {
  return fmt::format("{}{}=; Max-Age=0", kLoginCookiePrefix, state());
}

}  // namespace kontiki::gateway

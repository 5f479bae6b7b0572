#include "sasl/jwt.h"

#include "base/utf8.h"
#include "sasl/jose.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>
#include <utility>

namespace kontiki::sasl {
namespace {

constexpr std::size_t kShownBytesMax = 200;
constexpr std::size_t kShownAudiencesMax = 5;
constexpr std::size_t kTokenUserBytesMax = 1000;
constexpr double kSecondsMax = 1e11;  // beyond the year 5000; sums of microseconds do not overflow

using Names = std::vector<std::string>;
using Checked = Result<void, TokenError>;

struct Jwt {
  boost::json::object header;
  boost::json::object claims;
  std::string_view signed_text;
  std::string signature;
};

template <class... Args>
unexpected<TokenError> bad_token(fmt::format_string<Args...> format, Args&&... args) {
  return unexpected(TokenError{fmt::format(format, std::forward<Args>(args)...)});
}

// A part of a token, for a message.
std::string shown(std::string_view text) {
  return fmt::format("{:?}", short_text(text, kShownBytesMax));
}

std::optional<Jwt> parse_jwt(std::string_view token) {
  if (std::ranges::count(token, '.') != 2) return std::nullopt;
  const std::size_t first = token.find('.');
  const std::size_t last = token.rfind('.');
  auto header = parse_object(from_base64url(token.substr(0, first)).value_or(""));
  auto claims = parse_object(from_base64url(token.substr(first + 1, last - first - 1)).value_or(""));
  auto signature = from_base64url(token.substr(last + 1));
  if (!header || !claims || !signature) return std::nullopt;
  return Jwt{std::move(*header), std::move(*claims), token.substr(0, last), std::move(*signature)};
}

// Null if there is none. Each name of the path may have dots of its own, as a URL and kubernetes.io do.
const boost::json::value* claim_at(const boost::json::object& claims, std::string_view path) {
  if (const boost::json::value* whole = claims.if_contains(path)) return whole;
  for (std::size_t dot = path.find('.'); dot != path.npos; dot = path.find('.', dot + 1)) {
    const boost::json::value* outer = claims.if_contains(path.substr(0, dot));
    if (outer == nullptr || !outer->is_object()) continue;
    if (const boost::json::value* inner = claim_at(outer->get_object(), path.substr(dot + 1))) return inner;
  }
  return nullptr;
}

// Of a string or an array of strings. A missing claim has no names.
std::optional<Names> names_in(const boost::json::value* claim) {
  if (claim == nullptr || claim->is_null()) return Names();
  if (claim->is_string()) return Names{std::string(claim->get_string())};
  if (!claim->is_array()) return std::nullopt;
  Names names;
  for (const boost::json::value& one : claim->get_array()) {
    if (!one.is_string()) return std::nullopt;
    names.emplace_back(one.get_string());
  }
  return names;
}

std::optional<std::int64_t> time_ms_in(const boost::json::object& claims, std::string_view name) {
  const boost::json::value* claim = claims.if_contains(name);
  if (claim == nullptr || !claim->is_number()) return std::nullopt;
  return static_cast<std::int64_t>(std::clamp(claim->to_number<double>(), 0.0, kSecondsMax) * 1000);
}

Checked check_signature(const Jwt& jwt, const KeySet& keys) {
  const std::string_view algorithm = text_in(jwt.header, "alg");
  const std::string_view key_id = text_in(jwt.header, "kid");
  if (!is_signature_algorithm(algorithm))
    return bad_token("the token has the algorithm {}, and must be signed with an RSA, ECDSA or Ed25519 key",
                     shown(algorithm));
  if (jwt.header.contains("crit"))
    return bad_token("the token needs an extension (crit) that the broker does not have");
  const KeySet::Verdict verdict = keys.verify({key_id, algorithm, jwt.signed_text, jwt.signature});
  if (verdict == KeySet::Verdict::kRight) return {};
  TokenError error{"the token has a wrong signature"};
  if (verdict == KeySet::Verdict::kOtherAlgorithm)
    error.reason =
        fmt::format("the token has the algorithm {}, and its key is for another one", shown(algorithm));
  if (verdict == KeySet::Verdict::kUnknownKey)
    error.reason = fmt::format("the token names the key {}, which the provider does not list", shown(key_id));
  if (verdict == KeySet::Verdict::kUnknownKey || key_id.empty()) error.kind = TokenError::Kind::kUnknownKey;
  return unexpected(std::move(error));
}

Checked check_audience(const boost::json::object& claims, const TokenRules& rules) {
  const boost::json::value* claim = claim_at(claims, rules.audience_claim);
  if (claim == nullptr && rules.audience_claim == "aud" && !rules.nonce && claims.contains("client_id"))
    return bad_token(
        "the token names no audience; for tokens like Cognito's, start the broker with "
        "--oauth-audience-claim client_id");
  Names named = names_in(claim).value_or(Names());
  if (std::ranges::find_first_of(named, rules.audiences) != named.end()) return {};
  named.resize(std::min(named.size(), kShownAudiencesMax));
  for (std::string& one : named) one = shown(one);
  return bad_token("the token is for the audience [{}], and the broker takes {}", fmt::join(named, ", "),
                   rules.audiences);
}

Checked check_times(const boost::json::object& claims, const TokenRules& rules, std::int64_t wall_ms,
                    Token& into) {
  const auto expires_ms = time_ms_in(claims, "exp");
  if (!expires_ms) return bad_token("the token has no number in the claim \"exp\"");
  for (const std::string_view name : {"iat", "nbf"}) {  // RFC 7519 makes both optional
    if (claims.contains(name) && !time_ms_in(claims, name))
      return bad_token("the token has no number in the claim \"{}\"", name);
  }
  const std::int64_t begins_ms = time_ms_in(claims, claims.contains("nbf") ? "nbf" : "iat").value_or(wall_ms);
  into.expires_ms = *expires_ms;
  into.accepted_until_ms = *expires_ms + rules.skew_ms;
  if (wall_ms >= into.accepted_until_ms)
    return bad_token("the token expired {} s ago by the broker's clock", (wall_ms - *expires_ms) / 1000);
  if (begins_ms > wall_ms + rules.skew_ms)
    return bad_token("the token is valid only in {} s by the broker's clock", (begins_ms - wall_ms) / 1000);
  return {};
}

// Groups that cannot be read refuse the token, because a rule may deny one of them something.
Result<Names, TokenError> groups_in(const boost::json::object& claims, const std::string& name) {
  const boost::json::value* claim = claim_at(claims, name);
  if (claim == nullptr && claim_at(claims, "_claim_names." + name) != nullptr)
    return bad_token("the token only points to its claim {}; let the provider put fewer groups into it",
                     shown(name));
  auto groups = names_in(claim);
  if (!groups)
    return bad_token("the token's claim {} is neither a string nor an array of strings", shown(name));
  if ((name == "scope" || name == "scp") && groups->size() == 1) {
    std::istringstream words(groups->front());
    groups->clear();
    for (std::string word; words >> word;) groups->push_back(word);
  }
  std::ranges::sort(*groups);
  groups->erase(std::ranges::unique(*groups).begin(), groups->end());
  return std::move(*groups);
}

// OpenID Connect Core 1.0, section 3.1.3.7.
Checked check_login(const boost::json::object& claims, const TokenRules& rules, Token& into) {
  if (text_in(claims, "nonce") != rules.nonce) return bad_token("the token lacks the nonce of this login");
  if (const std::string_view party = text_in(claims, "azp");
      claims.contains("azp") && !std::ranges::contains(rules.audiences, party))
    return bad_token("the token was issued to the client {}, and the broker takes {}", shown(party),
                     rules.audiences);
  // Cognito writes the value as a string.
  const boost::json::value* verified = claims.if_contains("email_verified");
  if (rules.user_claim == "email" && verified != nullptr &&
      (*verified == boost::json::value(false) || *verified == boost::json::value("false")))
    return bad_token("the provider has not verified the e-mail address {}", shown(text_in(claims, "email")));
  const std::string_view email = text_in(claims, "email");
  into.shown_name = short_text(email.empty() ? text_in(claims, "preferred_username") : email, kShownBytesMax);
  return {};
}

}  // namespace

Result<Token, TokenError> check_jwt(std::string_view token, const KeySet& keys, const TokenRules& rules,
                                    std::int64_t wall_ms) {
  if (token.size() > kTokenBytesMax) return bad_token("the token has more than {} bytes", kTokenBytesMax);
  const auto jwt = parse_jwt(token);
  if (!jwt)
    return bad_token("the token is no signed JWT; let the provider issue {} tokens of that kind",
                     rules.nonce ? "ID" : "access");
  // The issuer comes before the signature: the token of another provider is no reason to look for new keys.
  if (const std::string_view issuer = text_in(jwt->claims, "iss"); issuer != rules.issuer)
    return bad_token("the token has the issuer {}, and the broker takes {}", shown(issuer),
                     shown(rules.issuer));
  Token checked;
  if (auto right = check_signature(*jwt, keys); !right) return unexpected(right.error());
  if (auto right = check_audience(jwt->claims, rules); !right) return unexpected(right.error());
  if (auto right = check_times(jwt->claims, rules, wall_ms, checked); !right)
    return unexpected(right.error());
  if (rules.nonce)
    if (auto right = check_login(jwt->claims, rules, checked); !right) return unexpected(right.error());
  const boost::json::value* user = claim_at(jwt->claims, rules.user_claim);
  if (user != nullptr && user->is_string()) checked.user = user->get_string();
  if (checked.user.empty() || checked.user.size() > kTokenUserBytesMax)
    return bad_token("the token has no user name of 1 to {} bytes in the claim {}", kTokenUserBytesMax,
                     shown(rules.user_claim));
  auto groups = groups_in(jwt->claims, rules.groups_claim);
  if (!groups) return unexpected(groups.error());
  checked.groups = std::move(*groups);
  checked.user.insert(0, rules.name_prefix);
  for (std::string& group : checked.groups) group.insert(0, rules.name_prefix);
  return checked;
}

std::string unchecked_issuer(std::string_view token) {
  const auto jwt = token.size() > kTokenBytesMax ? std::nullopt : parse_jwt(token);
  return jwt ? std::string(text_in(jwt->claims, "iss")) : std::string();
}

std::optional<std::int64_t> unchecked_expiry_ms(std::string_view token) {
  const auto jwt = parse_jwt(token);
  return jwt ? time_ms_in(jwt->claims, "exp") : std::nullopt;
}

}  // namespace kontiki::sasl

#include "sasl/bearer.h"

#include <algorithm>
#include <cctype>

namespace kontiki::sasl {
namespace {

constexpr char kPairEnd = '\x01';

// RFC 5801 writes a comma as =2C, and an equals sign as =3D.
std::optional<std::string> gs2_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool is_escape = text.front() == '=';
    if (is_escape && !text.starts_with("=2C") && !text.starts_with("=3D")) return std::nullopt;
    name += text.starts_with("=2C") ? ',' : text.front();
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return name;
}

}  // namespace

std::optional<std::string_view> bearer_token(std::string_view authorization) {
  constexpr std::string_view kScheme = "bearer ";
  const auto lower = [](char c) { return static_cast<char>(std::tolower(static_cast<unsigned char>(c))); };
  const std::size_t token_at = authorization.find_first_not_of(' ', kScheme.size());
  if (!std::ranges::equal(authorization.substr(0, kScheme.size()), kScheme, {}, lower) ||
      token_at == authorization.npos)
    return std::nullopt;
  return authorization.substr(token_at);
}

std::optional<BearerMessage> parse_bearer_message(std::string_view message) {
  const std::size_t header_end = message.find(",\x01");
  if (!(message.starts_with("n,") || message.starts_with("y,")) || header_end == message.npos ||
      header_end < 2 || !message.ends_with("\x01\x01"))
    return std::nullopt;
  BearerMessage parsed;
  if (const std::string_view acts_for = message.substr(2, header_end - 2); !acts_for.empty()) {
    const auto name = acts_for.starts_with("a=") ? gs2_name(acts_for.substr(2)) : std::nullopt;
    if (!name) return std::nullopt;
    parsed.user = *name;
  }
  for (std::string_view pairs = message.substr(header_end + 2); pairs.size() > 1;) {
    const std::string_view pair = pairs.substr(0, pairs.find(kPairEnd));
    pairs.remove_prefix(pair.size() + 1);
    if (!pair.starts_with("auth=")) continue;
    const auto token = bearer_token(pair.substr(5));
    if (!token || !parsed.token.empty()) return std::nullopt;
    parsed.token = *token;
  }
  if (parsed.token.empty()) return std::nullopt;
  return parsed;
}

std::string bearer_message(std::string_view token) {
  return std::string("n,,") + kPairEnd + "auth=Bearer " + std::string(token) + kPairEnd + kPairEnd;
}

}  // namespace kontiki::sasl

// Token: the statement of an identity provider about a client, once it is checked. Values.
#pragma once

#include "base/result.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::sasl {

inline constexpr std::size_t kTokenBytesMax = 30u << 10;  // with some hundred groups

struct Token {
  std::string user = {};
  std::vector<std::string> groups = {};  // sorted, each once
  std::int64_t expires_ms = 0;           // by the provider's clock
  std::int64_t accepted_until_ms = 0;    // later by the allowed skew of the clocks
  std::string shown_name = {};           // of an ID token: what people call the user; it may be empty
};

struct TokenError {
  enum class Kind : std::uint8_t {
    kRefused,
    kUnknownKey,    // newer keys may accept the token
    kAwaitingKeys,  // newer keys are on their way: ask again after kTokenRetryUs
    kLacksKeys      // newer keys cannot be had now. The token may be valid, so its client has to come again
  };
  std::string reason;  // "the token ...", for the client and the log; it never holds the token
  Kind kind = Kind::kRefused;
};
inline constexpr std::int64_t kTokenRetryUs = 50'000;

// The state of the keys of one identity provider.
struct KeysReport {
  std::string issuer = {};
  std::size_t keys = 0;
  std::size_t failures = 0;  // of the last fetches, in a row
};
// Called from any thread, and never blocks.
using ReportKeys = std::function<std::vector<KeysReport>()>;

// Called from any thread, and never blocks. It answers kAwaitingKeys until the next fetch has ended.
using CheckToken = std::function<Result<Token, TokenError>(std::string_view token, std::int64_t wall_ms)>;

}  // namespace kontiki::sasl

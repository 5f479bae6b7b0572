// Tokens. The input is taken as a SASL message, a key set and a token, and is also signed as a header and as claims, so
// that the checks behind the signature see it.
#include "base/check.h"
#include "fuzz/fuzzer.h"
#include "sasl/bearer.h"
#include "sasl/jwt.h"
#include "support/token_signer.h"

#include <algorithm>

using namespace kontiki;

KONTIKI_FUZZER(token) {
  constexpr std::int64_t kNowMs = 1'000'000;
  constexpr std::string_view kClaims = R"({"iss":"i","aud":"a","sub":"u","iat":900,"exp":1100})";
  static const support::TokenSigner kSigner;
  static const sasl::KeySet kKeys = kSigner.keys();
  static const std::string kRight = kSigner.sign(kClaims);
  const sasl::TokenRules rules{.issuer = "i", .audiences = {"a"}, .groups_claim = "realm.roles"};
  const std::string_view text = as_text(input);

  if (const auto message = sasl::parse_bearer_message(text))
    CHECK(sasl::parse_bearer_message(sasl::bearer_message(message->token)).value().token == message->token,
          "a token stays whole");
  if (const auto keys = sasl::KeySet::parse(text))
    CHECK(!sasl::check_jwt(kRight, *keys, rules, kNowMs), "other keys accept nothing");
  CHECK(!sasl::check_jwt(text, kKeys, rules, kNowMs), "no input is signed by the key");
  for (const std::string& token : {kSigner.sign(text), kSigner.sign(kClaims, text)}) {
    const auto checked = sasl::check_jwt(token, kKeys, rules, kNowMs);
    if (!checked) {
      CHECK(checked.error().reason.starts_with("the token") && checked.error().reason.size() < 10'000,
            "a reason is short");
      continue;
    }
    CHECK(!checked->user.empty() && checked->accepted_until_ms > kNowMs &&
              std::ranges::is_sorted(checked->groups),
          "an accepted token has a user and time left");
  }
}
KONTIKI_FUZZER_END

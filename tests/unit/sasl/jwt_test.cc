// A token is accepted only if its provider has signed it for this broker and this time. A refusal says why.
#include "sasl/jwt.h"

#include "base/prng.h"
#include "sasl/bearer.h"
#include "support/token_signer.h"

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

namespace kontiki::sasl {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class JwtTest : public testing::Test {
 protected:
  static constexpr std::int64_t kNowMs = 1'000'000;

  // The usual claims with these changes; null removes one.
  static std::string claims(std::string_view changes = "{}") {
    auto all =
        parse_object(R"({"iss":"https://id","aud":"kontiki","sub":"alice","iat":990,"exp":1060})").value();
    const auto changed = parse_object(changes).value();
    for (const auto& one : changed)
      one.value().is_null() ? void(all.erase(one.key())) : void(all[one.key()] = one.value());
    return boost::json::serialize(all);
  }
  Result<Token, TokenError> check(const std::string& token) const {
    return check_jwt(token, keys, rules, kNowMs);
  }
  std::string verdict(const std::string& token) const {
    const auto checked = check(token);
    return checked ? "accepted" : checked.error().reason;
  }
  std::string verdict_with(std::string_view changes) const { return verdict(signer.sign(claims(changes))); }
  std::vector<std::string> groups_with(std::string_view changes) const {
    return check(signer.sign(claims(changes))).value().groups;
  }

  support::TokenSigner signer;
  KeySet keys = signer.keys();
  TokenRules rules{.issuer = "https://id", .audiences = {"kontiki", "queues"}};
};

TEST_F(JwtTest, ARightOneNamesItsUserAndItsEnd) {
  const Token token = check(signer.sign(claims())).value();
  EXPECT_EQ(token.user, "alice");
  EXPECT_EQ(token.expires_ms, 1'060'000);
  EXPECT_EQ(token.accepted_until_ms, 1'090'000);
  EXPECT_EQ(verdict(signer.sign(claims(), R"({"alg":"EdDSA"})")), "accepted");
}

TEST_F(JwtTest, AnotherAudienceIsRefused) {
  EXPECT_EQ(verdict_with(R"({"aud":["mail","queues"]})"), "accepted");
  EXPECT_EQ(verdict_with(R"({"aud":"mail"})"),
            R"(the token is for the audience ["mail"], and the broker takes ["kontiki", "queues"])");
  for (const char* audience : {"null", "[]", "7", R"("kontiki2")", R"("Kontiki")", R"(["mail",["kontiki"]])"})
    EXPECT_THAT(verdict_with(fmt::format(R"({{"aud":{}}})", audience)), HasSubstr("audience")) << audience;
}

TEST_F(JwtTest, AnotherIssuerIsRefused) {
  EXPECT_EQ(verdict_with(R"({"iss":"https://id/"})"),
            R"(the token has the issuer "https://id/", and the broker takes "https://id")");
  EXPECT_THAT(verdict_with(R"({"iss":null})"), HasSubstr("issuer"));
}

TEST_F(JwtTest, TheTimesCountWithTheSkew) {
  EXPECT_EQ(verdict_with(R"({"exp":970.5})"), "accepted");
  EXPECT_THAT(verdict_with(R"({"exp":970})"), HasSubstr("expired 30 s ago"));
  EXPECT_THAT(verdict_with(R"({"exp":-1e300})"), HasSubstr("expired"));
  EXPECT_EQ(verdict_with(R"({"exp":1e300,"nbf":1030})"), "accepted");
  EXPECT_THAT(verdict_with(R"({"nbf":1031})"), HasSubstr("valid only in 31 s"));
  EXPECT_THAT(verdict_with(R"({"iat":1031})"), HasSubstr("valid only in 31 s"));
  EXPECT_THAT(verdict_with(R"({"exp":"1060"})"), HasSubstr(R"(claim "exp")"));
  EXPECT_THAT(verdict_with(R"({"iat":"now"})"), HasSubstr(R"(claim "iat")"));
  EXPECT_THAT(verdict_with(R"({"nbf":"soon"})"), HasSubstr(R"(claim "nbf")"));
}

TEST_F(JwtTest, OnlyTheEndIsRequiredOfTheTimes) {
  EXPECT_EQ(verdict_with(R"({"iat":null})"), "accepted");
  EXPECT_THAT(verdict_with(R"({"iat":null,"nbf":1031})"), HasSubstr("valid only in 31 s"));
  EXPECT_THAT(verdict_with(R"({"iat":null,"exp":970})"), HasSubstr("expired"));
  EXPECT_THAT(verdict_with(R"({"exp":null})"), HasSubstr(R"(claim "exp")"));
}

TEST_F(JwtTest, TheKeyDecidesTheAlgorithm) {
  const std::string without = signer.sign(claims(), R"({"alg":"none"})");
  EXPECT_THAT(verdict(without.substr(0, without.rfind('.') + 1)), HasSubstr(R"(algorithm "none")"));
  EXPECT_THAT(verdict(signer.sign(claims(), R"({"alg":"HS256","kid":"one"})")),
              HasSubstr(R"(algorithm "HS256")"));
  EXPECT_THAT(verdict(signer.sign(claims(), R"({"alg":"RS256","kid":"one"})")),
              HasSubstr("its key is for another one"));
  EXPECT_THAT(verdict(signer.sign(claims(), R"({"alg":"EdDSA","crit":["b64"]})")), HasSubstr("crit"));
  keys = KeySet::parse(signer.key_set(R"(,"alg":"Ed25519")")).value();
  EXPECT_THAT(verdict_with("{}"), HasSubstr("its key is for another one"));
}

TEST_F(JwtTest, OnlyAnUnknownKeyAsksForNewKeys) {
  const TokenError forged = check(support::TokenSigner(2).sign(claims())).error();
  EXPECT_EQ(forged.reason, "the token has a wrong signature");
  EXPECT_EQ(forged.kind, TokenError::Kind::kRefused);
  constexpr std::string_view kOtherKey = R"({"alg":"EdDSA","kid":"two"})";
  EXPECT_EQ(check(signer.sign(claims(), kOtherKey)).error().kind, TokenError::Kind::kUnknownKey);
  EXPECT_EQ(check(signer.sign(claims(R"({"iss":"x"})"), kOtherKey)).error().kind, TokenError::Kind::kRefused);
}

TEST_F(JwtTest, TheRulesNameTheClaimsOfUserAndGroups) {
  EXPECT_THAT(groups_with(R"({"groups":["ops","all staff","ops"]})"), ElementsAre("all staff", "ops"));
  EXPECT_THAT(groups_with(R"({"groups":"all staff"})"), ElementsAre("all staff"));
  EXPECT_THAT(verdict_with(R"({"groups":["ops",1]})"), HasSubstr("array of strings"));
  EXPECT_THAT(verdict_with(R"({"_claim_names":{"groups":"src1"}})"), HasSubstr("only points to"));
  rules.groups_claim = "scope";
  EXPECT_THAT(groups_with(R"({"scope":"write read"})"), ElementsAre("read", "write"));
  rules.groups_claim = "realm.roles";
  EXPECT_THAT(groups_with(R"({"realm":{"roles":["ops"]}})"), ElementsAre("ops"));
  EXPECT_THAT(groups_with(R"({"realm.roles":["dev"]})"), ElementsAre("dev"));
  EXPECT_THAT(groups_with(R"({"realm":3})"), ElementsAre());
  for (const char* user : {"null", R"("")", "7"})
    EXPECT_THAT(verdict_with(fmt::format(R"({{"sub":{}}})", user)), HasSubstr("no user name"));
  rules.user_claim = "azp";
  EXPECT_EQ(check(signer.sign(claims(R"({"azp":"billing"})"))).value().user, "billing");
}

TEST_F(JwtTest, NoChangeOfItsTextIsAccepted) {
  const std::string right = signer.sign(claims());
  Prng prng(1);
  for (int round = 0; round < 2000; ++round) {
    std::string token = right;
    for (auto changes = 1 + prng.below(3); changes > 0; --changes)
      token.replace(prng.below(token.size()), prng.below(3), prng.below(3),
                    static_cast<char>(prng.below(128)));
    ASSERT_EQ(check(token).has_value(), token == right) << token;
  }
  EXPECT_THAT(verdict(std::string(kTokenBytesMax + 1, 'a')), HasSubstr("more than"));
  EXPECT_THAT(verdict(signer.sign(std::string(20'000, '['))), HasSubstr("no signed JWT"));
}

TEST_F(JwtTest, AKeySetNeedsAKeyForSignatures) {
  EXPECT_THAT(KeySet::parse("<html>").error(), HasSubstr("no JSON Web Key Set"));
  const std::string weak = fmt::format(R"({{"keys":[{{"kty":"RSA","e":"AQAB","n":"{}"}}]}})",
                                       to_base64url(std::string(128, '\xc3')));
  for (const std::string& text :
       {weak, signer.key_set(R"(,"use":"enc")"), std::string(R"({"keys":[1,{"kty":"oct","k":"AA"}]})")})
    EXPECT_THAT(KeySet::parse(text).error(), HasSubstr("no key for signatures")) << text;
}

TEST(BearerMessage, HasOneTokenAndMayHaveAUserAndExtensions) {
  const auto parse = [](std::string text) {
    std::ranges::replace(text, '|', '\x01');
    return parse_bearer_message(text);
  };
  EXPECT_EQ(parse_bearer_message(bearer_message("a.b.c")).value().token, "a.b.c");
  EXPECT_EQ(parse("n,a=x=2Cy=3D,|host=h|auth=bearer  t|more=1||").value().user, "x,y=");
  for (const char* wrong :
       {"", "|", "n,||", "n,,||", "n,,|auth=Bearer ||", "n,,|auth=Basic t||", "n,,|auth=Bearer t|",
        "p=x,,|auth=Bearer t||", "n,x,|auth=Bearer t||", "n,,|auth=Bearer t|auth=Bearer u||"})
    EXPECT_FALSE(parse(wrong)) << wrong;
}

}  // namespace
}  // namespace kontiki::sasl

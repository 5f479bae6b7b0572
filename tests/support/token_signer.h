// TokenSigner: an identity provider with one Ed25519 key, which is the same in every run.
#pragma once

#include "base/check.h"
#include "sasl/jose.h"
#include "sasl/key_set.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>

namespace kontiki::support {

class TokenSigner {
 public:
  static constexpr std::string_view kHeader = R"({"alg":"EdDSA","kid":"one"})";

  explicit TokenSigner(unsigned char seed = 1) {
    const std::array<unsigned char, 32> secret{seed};
    key_.reset(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, secret.data(), secret.size()),
               EVP_PKEY_free);
  }

  // `more`: further fields of the key, each after a comma.
  std::string key_set(std::string_view more = "") const {
    std::string x(32, '\0');
    std::size_t size = x.size();
    CHECK(EVP_PKEY_get_raw_public_key(key_.get(), reinterpret_cast<unsigned char*>(x.data()), &size) == 1,
          "it has a key");
    return fmt::format(R"({{"keys":[{{"kty":"OKP","crv":"Ed25519","kid":"one","x":"{}"{}}}]}})",
                       sasl::to_base64url(x), more);
  }
  sasl::KeySet keys() const { return sasl::KeySet::parse(key_set()).value(); }

  std::string sign(std::string_view claims, std::string_view header = kHeader) const {
    const std::string text = sasl::to_base64url(header) + "." + sasl::to_base64url(claims);
    std::string signature(64, '\0');
    std::size_t size = signature.size();
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
    CHECK(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_.get()) == 1, "it has a key");
    CHECK(EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                         reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1,
          "it signs");
    return text + "." + sasl::to_base64url(signature);
  }

 private:
  std::shared_ptr<EVP_PKEY> key_;
};

}  // namespace kontiki::support

#include "sasl/key_set.h"

#include "base/check.h"
#include "sasl/jose.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <utility>

namespace kontiki::sasl {
namespace {

constexpr int kRsaBitsMin = 2048;
constexpr int kRsaBitsMax = 8192;  // anybody may have a signature checked

struct Algorithm {
  std::string_view name;
  std::string_view kind;         // of its keys
  const char* digest = nullptr;  // null: the key has its own
  std::size_t number_bytes = 0;  // of ECDSA, whose points and signatures are two such numbers
};
constexpr std::array kAlgorithms{Algorithm{"RS256", "RSA", "SHA256"},
                                 Algorithm{"RS384", "RSA", "SHA384"},
                                 Algorithm{"RS512", "RSA", "SHA512"},
                                 Algorithm{"PS256", "RSA", "SHA256"},
                                 Algorithm{"PS384", "RSA", "SHA384"},
                                 Algorithm{"PS512", "RSA", "SHA512"},
                                 Algorithm{"ES256", "P-256", "SHA256", 32},
                                 Algorithm{"ES384", "P-384", "SHA384", 48},
                                 Algorithm{"ES512", "P-521", "SHA512", 66},
                                 Algorithm{"EdDSA", "Ed25519"},
                                 Algorithm{"Ed25519", "Ed25519"}};

template <auto kFree>
struct Freeing {
  void operator()(auto* object) const { kFree(object); }
};
template <class T, auto kFree>
using Owned = std::unique_ptr<T, Freeing<kFree>>;
using PublicKey = Owned<EVP_PKEY, EVP_PKEY_free>;
using Number = Owned<BIGNUM, BN_free>;

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

Number number_of(std::string_view bytes) {
  Number number(BN_bin2bn(octets(bytes), static_cast<int>(bytes.size()), nullptr));
  CHECK(number != nullptr, "OpenSSL has memory");
  return number;
}

// ---- reading keys: each function returns null for one that cannot be used -------------------------------

// Some providers pad these fields.
std::string bytes_in(const boost::json::object& key, std::string_view field) {
  const std::string_view text = text_in(key, field);
  return from_base64url(text.substr(0, text.find_last_not_of('=') + 1)).value_or("");
}

PublicKey key_of(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters == nullptr || context == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1)
    return nullptr;
  return PublicKey(key);
}

PublicKey public_key(const boost::json::object& key, const Algorithm& of_kind) {
  const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> builder(OSSL_PARAM_BLD_new());
  CHECK(builder != nullptr, "OpenSSL has memory");
  if (of_kind.kind == "RSA") {
    const Number modulus = number_of(bytes_in(key, "n"));
    const Number exponent = number_of(bytes_in(key, "e"));
    const int bits = BN_num_bits(modulus.get());
    if (bits < kRsaBitsMin || bits > kRsaBitsMax || BN_num_bits(exponent.get()) < 2 ||
        OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) != 1 ||
        OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) != 1)
      return nullptr;
    return key_of("RSA", builder.get());
  }
  const std::string x = bytes_in(key, "x");
  if (of_kind.number_bytes == 0)
    return PublicKey(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, octets(x), x.size()));
  const std::string point = '\x04' + x + bytes_in(key, "y");  // not compressed
  const std::string curve(of_kind.kind);
  if (x.size() != of_kind.number_bytes ||
      OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) !=
          1)
    return nullptr;
  return key_of("EC", builder.get());
}

// ---- signatures -----------------------------------------------------------------------------------------

// A token has the two numbers of ECDSA side by side, and OpenSSL takes them in DER.
std::string der_of_ecdsa(std::string_view signature) {
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  CHECK(pair != nullptr, "OpenSSL has memory");
  const std::size_t half = signature.size() / 2;
  ECDSA_SIG_set0(pair.get(), number_of(signature.substr(0, half)).release(),
                 number_of(signature.substr(half)).release());
  std::string der(static_cast<std::size_t>(std::max(0, i2d_ECDSA_SIG(pair.get(), nullptr))), '\0');
  auto* into = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(pair.get(), &into);
  return der;
}

bool is_signed_by(EVP_PKEY* key, const Algorithm& algorithm, const KeySet::Signed& token) {
  const bool is_ecdsa = algorithm.number_bytes > 0;
  if (is_ecdsa && token.signature.size() != 2 * algorithm.number_bytes) return false;
  const std::string signature = is_ecdsa ? der_of_ecdsa(token.signature) : std::string(token.signature);
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* of_key = nullptr;
  if (context == nullptr ||
      EVP_DigestVerifyInit_ex(context.get(), &of_key, algorithm.digest, nullptr, nullptr, key, nullptr) != 1)
    return false;
  if (algorithm.name.starts_with("PS") &&
      (EVP_PKEY_CTX_set_rsa_padding(of_key, RSA_PKCS1_PSS_PADDING) != 1 ||
       EVP_PKEY_CTX_set_rsa_pss_saltlen(of_key, RSA_PSS_SALTLEN_DIGEST) != 1))
    return false;
  return EVP_DigestVerify(context.get(), octets(signature), signature.size(), octets(token.text),
                          token.text.size()) == 1;
}

}  // namespace

bool is_signature_algorithm(std::string_view name) {
  return std::ranges::count(kAlgorithms, name, &Algorithm::name) > 0;
}

Result<KeySet, std::string> KeySet::parse(std::string_view text) {
  const auto object = parse_object(text);
  const boost::json::value* listed = object ? object->if_contains("keys") : nullptr;
  if (listed == nullptr || !listed->is_array())
    return unexpected<std::string>("is no JSON Web Key Set, which is an object with the array \"keys\"");
  if (listed->get_array().size() > kKeysMax)
    return unexpected(fmt::format("has more than {} keys", kKeysMax));
  KeySet set;
  for (const boost::json::value& entry : listed->get_array()) {
    const boost::json::object* one = entry.if_object();
    if (one == nullptr || (one->contains("use") && text_in(*one, "use") != "sig")) continue;
    const std::string_view kind = text_in(*one, "kty") == "RSA" ? "RSA" : text_in(*one, "crv");
    const std::string_view named = text_in(*one, "alg");
    const auto* of_kind = std::ranges::find(kAlgorithms, kind, &Algorithm::kind);
    if (of_kind == kAlgorithms.end() || (!named.empty() && !is_signature_algorithm(named))) continue;
    if (PublicKey key = public_key(*one, *of_kind))
      set.keys_.push_back(
          {std::string(text_in(*one, "kid")), std::string(kind), std::string(named), std::move(key)});
  }
  ERR_clear_error();
  if (set.keys_.empty())
    return unexpected(
        fmt::format("has no key for signatures: RSA of {} to {} bits, P-256, P-384, P-521 or Ed25519",
                    kRsaBitsMin, kRsaBitsMax));
  return set;
}

KeySet::Verdict KeySet::verify(const Signed& token) const {
  const auto* algorithm = std::ranges::find(kAlgorithms, token.algorithm, &Algorithm::name);
  Verdict best = Verdict::kUnknownKey;
  for (const Key& key : keys_) {
    if (!token.key_id.empty() && key.id != token.key_id) continue;
    best = std::max(best, Verdict::kOtherAlgorithm);
    if (algorithm == kAlgorithms.end() || algorithm->kind != key.kind ||
        (!key.algorithm.empty() && key.algorithm != token.algorithm))
      continue;
    if (is_signed_by(key.key.get(), *algorithm, token)) return Verdict::kRight;
    ERR_clear_error();  // TLS on this thread would take the error for its own
    best = Verdict::kWrongSignature;
  }
  return best;
}

}  // namespace kontiki::sasl

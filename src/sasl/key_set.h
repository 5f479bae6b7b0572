// KeySet: the public keys with which an identity provider signs its tokens (RFC 7517). Constant, so all threads may use it.
#pragma once

#include "base/result.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct evp_pkey_st;  // OpenSSL's

namespace kontiki::sasl {

// Whether some kind of key has this algorithm of RFC 7518. Never "none", or one with a shared secret.
bool is_signature_algorithm(std::string_view name);

class KeySet {
 public:
  static constexpr std::size_t kKeysMax = 200;

  // Skips keys for encryption, and those that are weak or of an unknown kind. Fails if none is left. An error follows the
  // name of the source in a sentence.
  static Result<KeySet, std::string> parse(std::string_view text);

  struct Signed {
    std::string_view key_id;  // empty: any key
    std::string_view algorithm;
    std::string_view text;
    std::string_view signature;
  };
  enum class Verdict : std::uint8_t { kUnknownKey, kOtherAlgorithm, kWrongSignature, kRight };
  // The key decides the algorithms that a token may name.
  Verdict verify(const Signed& token) const;
  std::size_t size() const { return keys_.size(); }

 private:
  struct Key {
    std::string id;
    std::string kind;       // "RSA", or the curve
    std::string algorithm;  // empty: each one of its kind
    std::shared_ptr<evp_pkey_st> key;
  };
  std::vector<Key> keys_;
};

}  // namespace kontiki::sasl

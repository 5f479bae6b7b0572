#include "sasl/crypto.h"

#include "base/check.h"
#include "sasl/wide_base64.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <bit>
#include <cstring>

namespace kontiki::sasl {
namespace {

const EVP_MD* digest_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha512 ? EVP_sha512() : EVP_sha256();
}

std::size_t digest_bytes(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha512 ? 64 : 32;
}

unsigned char* bytes_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}
const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

}  // namespace

std::string hash(ScramMechanism mechanism, std::string_view bytes) {
  std::string out(digest_bytes(mechanism), '\0');
  CHECK(EVP_Digest(bytes.data(), bytes.size(), bytes_of(out), nullptr, digest_of(mechanism), nullptr) == 1,
        "OpenSSL hashes");
  return out;
}

std::string md5(std::string_view bytes) {
  // OpenSSL in its FIPS mode offers MD5 only to callers that ask for it so.
  static const EVP_MD* const kDigest = EVP_MD_fetch(nullptr, "MD5", "-fips");
  std::string out(16, '\0');
  CHECK(EVP_Digest(bytes.data(), bytes.size(), bytes_of(out), nullptr, kDigest, nullptr) == 1,
        "OpenSSL has MD5");
  return out;
}

std::string hmac(ScramMechanism mechanism, std::string_view key, std::string_view bytes) {
  std::string out(digest_bytes(mechanism), '\0');
  CHECK(HMAC(digest_of(mechanism), key.data(), static_cast<int>(key.size()), bytes_of(bytes), bytes.size(),
             bytes_of(out), nullptr) != nullptr,
        "OpenSSL makes a code");
  return out;
}

std::string stretch(ScramMechanism mechanism, std::string_view password, std::string_view salt,
                    std::int32_t iterations) {
  std::string out(digest_bytes(mechanism), '\0');
  CHECK(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes_of(salt),
                          static_cast<int>(salt.size()), iterations, digest_of(mechanism),
                          static_cast<int>(out.size()), bytes_of(out)) == 1,
        "OpenSSL stretches a password");
  return out;
}

bool are_equal(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string random_bytes(std::size_t count) {
  std::string out(count, '\0');
  CHECK(RAND_bytes(bytes_of(out), static_cast<int>(count)) == 1, "the system has random bytes");
  return out;
}

std::string to_hex(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  out.reserve(2 * bytes.size());
  for (const char byte : bytes) {
    out += kDigits[static_cast<unsigned char>(byte) / 16];
    out += kDigits[static_cast<unsigned char>(byte) % 16];
  }
  return out;
}

std::string to_base64(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4 + 1, '\0');  // and the zero that OpenSSL writes behind it
  out.resize(static_cast<std::size_t>(
      EVP_EncodeBlock(bytes_of(out), bytes_of(bytes), static_cast<int>(bytes.size()))));
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  std::string bytes(decoded_size(text), '\0');
  if (!decode_base64(text, std::as_writable_bytes(std::span(bytes)))) return std::nullopt;
  return bytes;
}

std::size_t decoded_size(std::string_view text) {
  if (text.size() < 4) return 0;
  return text.size() / 4 * 3 - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0);
}

// OpenSSL's decoder is slower, and producing by HTTP spends much of its time here.
bool decode_base64(std::string_view text, std::span<std::byte> out) {
  static_assert(std::endian::native == std::endian::little);
  static constexpr auto kValues = [] {
    constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    std::array<std::array<std::uint32_t, 256>, 4> values{};  // by the place of a digit in its group
    for (std::size_t place = 0; place < 4; ++place) {
      values[place].fill(UINT32_MAX);
      for (std::uint32_t i = 0; i < kDigits.size(); ++i)
        values[place][static_cast<unsigned char>(kDigits[i])] = std::byteswap(i << (26 - 6 * place));
    }
    return values;
  }();
  CHECK(out.size() == decoded_size(text));
  if (text.size() % 4 != 0) return false;
  if (text.empty()) return true;
  const auto group_of = [](const char* digits) {
    const unsigned char* at = bytes_of({digits, 4});
    return kValues[0][at[0]] | kValues[1][at[1]] | kValues[2][at[2]] | kValues[3][at[3]];
  };
  const std::size_t last = text.size() / 4 - 1;  // this group may have padding
  std::uint32_t seen = 0;
  if (!decode_base64_blocks(text.substr(0, last * 4), out.data())) {
    // Each group stores four bytes at once, of which the next group replaces the last.
    for (std::size_t i = 0; i < last; ++i) {
      const std::uint32_t group = group_of(text.data() + i * 4);
      seen |= group;
      std::memcpy(out.data() + i * 3, &group, sizeof group);
    }
  }
  const std::span<std::byte> rest = out.subspan(last * 3);
  const char* digits = text.data() + last * 4;
  const std::array<char, 4> unpadded{digits[0], digits[1], rest.size() > 1 ? digits[2] : 'A',
                                     rest.size() > 2 ? digits[3] : 'A'};
  const std::uint32_t group = group_of(unpadded.data());
  for (std::size_t i = 0; i < rest.size(); ++i) rest[i] = static_cast<std::byte>(group >> (8 * i));
  return (seen | group) != UINT32_MAX;
}

}  // namespace kontiki::sasl

// The few functions of OpenSSL that logins and JSON need, over strings of any bytes. Pure but for random_bytes().
#pragma once

#include "model/scram_credential.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::sasl {

std::string hash(ScramMechanism mechanism, std::string_view bytes);
// A checksum that SQS's clients compare. It protects nothing.
std::string md5(std::string_view bytes);
std::string hmac(ScramMechanism mechanism, std::string_view key, std::string_view bytes);
// Hi() of RFC 5802. Takes about a millisecond for 4096 iterations.
std::string stretch(ScramMechanism mechanism, std::string_view password, std::string_view salt,
                    std::int32_t iterations);
// In a time that does not tell where they differ.
bool are_equal(std::string_view a, std::string_view b);
std::string random_bytes(std::size_t count);

std::string to_hex(std::string_view bytes);  // in small letters
std::string to_base64(std::string_view bytes);
std::optional<std::string> from_base64(std::string_view text);
// The number of bytes that `text` stands for, if it is base64.
std::size_t decoded_size(std::string_view text);
// Returns false if `text` is not base64. `out` has decoded_size(text) bytes.
bool decode_base64(std::string_view text, std::span<std::byte> out);

}  // namespace kontiki::sasl

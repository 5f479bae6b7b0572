// Whether bytes are text. RFC 3629: shortest form, no surrogates.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kontiki {

bool is_utf8(std::string_view text);
// Replaces each byte that is not part of a character by U+FFFD.
std::string as_utf8(std::string text);
// The longest beginning and the longest end of at most `bytes_max` that split no character. Bytes that are not text lose
// three more bytes at most.
std::string_view utf8_head(std::string_view text, std::size_t bytes_max);
std::string_view utf8_tail(std::string_view text, std::size_t bytes_max);
// Repairs the text as as_utf8() does, and cuts it behind the last character that fits into `bytes_max`.
std::string short_text(std::string_view text, std::size_t bytes_max);

}  // namespace kontiki

// Decodes base64 with vector instructions. Most bytes of a binary message over HTTP pass here. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace kontiki::sasl {

// Decodes whole groups of four digits without padding. It returns false if `text` has any other character or fewer than
// 32 digits, and on a processor without AVX2. `out` needs room for the bytes and for one more.
bool decode_base64_blocks(std::string_view text, std::byte* out);

}  // namespace kontiki::sasl

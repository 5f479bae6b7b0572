// The parsers, comparisons and decoders of schemas. The first byte chooses the format. Up to four parts follow, with
// the byte FE between them: a schema, a second one, their reference "r", and a record's data.
#include "schema/schema.h"

#include "base/check.h"
#include "fuzz/fuzzer.h"
#include "sasl/crypto.h"

#include <boost/json/parse.hpp>

namespace kontiki::schema {

KONTIKI_FUZZER(schema) {
  if (input.empty()) return;
  constexpr unsigned kDescriptor = 3;  // Protobuf; the first part gets its base64 here
  const unsigned choice = std::to_integer<unsigned>(input[0]) % 4;
  std::string_view rest = as_text(input.subspan(1));
  const auto next = [&rest] {
    std::string part(rest.substr(0, rest.find('\xFE')));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    return part;
  };
  Source source{choice == kDescriptor ? Format::kProtobuf : static_cast<Format>(choice), next(), {}};
  if (choice == kDescriptor) source.text = sasl::to_base64(source.text);
  const std::string second = next();
  if (std::string text = next(); !text.empty()) source.references.push_back({"r", std::move(text)});
  const auto read = [&](const std::string& text) {
    return parse({source.format, text, source.references}, Age::kKnown);
  };

  const auto parsed = read(source.text);
  CHECK(!parse(source, Age::kNew) || parsed.has_value());
  if (!parsed) return;
  const Schema& first = **parsed;
  const auto again = read(first.canonical());
  CHECK(again && (*again)->canonical() == first.canonical() && (*again)->lookup_key() == first.lookup_key());
  const auto sorted = read(first.normalized());
  CHECK(sorted && (*sorted)->normalized() == first.normalized());
  const auto own = incompatibilities(first, **again, Direction::kBackward);
  CHECK(own.empty() || own.front().contains("too complex"));
  if (const auto other = read(second))
    CHECK(incompatibilities(first, **other, Direction::kBackward).empty() ==
          incompatibilities(**other, first, Direction::kForward).empty());
  if (const auto text = first.decode(rest)) {
    boost::json::error_code error;
    boost::json::parse_options options;
    options.max_depth = kDepthMax;
    boost::json::parse(*text, error, {}, options);
    CHECK(!error);
  }
}
KONTIKI_FUZZER_END

}  // namespace kontiki::schema

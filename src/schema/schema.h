// Schemas of Avro, Protobuf and JSON Schema: parsing, printing, comparing, and reading records by them.
// All functions are pure. A Schema never changes, and any thread may use it. No network or file is ever read.
#pragma once

#include "base/result.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::schema {

constexpr std::size_t kTextBytesMax = 1 << 20;    // of one schema, as sent and as printed
constexpr std::size_t kReferencesMax = 1000;      // direct and indirect ones together
constexpr std::size_t kSourceBytesMax = 8 << 20;  // of a schema with all that it refers to
constexpr std::size_t kDepthMax = 200;            // of brackets in a schema, and of a record's values
constexpr std::size_t kTokensMax =
    500'000;  // JSON's values or Protobuf's tokens, with those of the references
constexpr std::size_t kComparedDepthMax = 600;     // of types within each other, also by their names
constexpr std::size_t kStepsMax = 2'000'000;       // of one comparison
constexpr std::size_t kDecodedBytesMax = 8 << 20;  // of the JSON of one record

enum class Format : std::uint8_t { kAvro, kProtobuf, kJson };
// "AVRO", "PROTOBUF" and "JSON", as in `schemaType`.
std::string_view name_of(Format format);
std::optional<Format> format_named(std::string_view name);

struct Referenced {
  std::string name;  // of the reference: Avro's type, Protobuf's import, or the text of `$ref`
  std::string text;
};

struct Source {
  Format format = Format::kAvro;
  std::string text;  // for Protobuf also a FileDescriptorProto in base64
  // Direct and indirect references, each behind those that it needs. Of two with one name, the first counts.
  std::vector<Referenced> references;
  std::shared_ptr<const Source> predecessor = {};  // a new schema may keep the flaws of this one
};

struct Invalid {
  std::string message;  // whole; it begins with "line 3, column 7: " if the fault has a place
  bool too_large = false;
};

// Only a new schema is checked for flaws (common/flaws.h). A stored or imported one is kKnown.
enum class Age : std::uint8_t { kNew, kKnown };
// kLenient lets an open object of JSON Schema gain properties, and a closed one lose them.
enum class Policy : std::uint8_t { kStrict, kLenient };
// kBackward: the new schema reads the data of the old one. kForward: the old one reads the data of the new one.
enum class Direction : std::uint8_t { kBackward, kForward };

// Compares the positions by which records name Protobuf's nested messages, in two spellings of one schema.
enum class Positions : std::uint8_t {
  kSame,
  kShifted,  // some differ, but a client of the sender's kind takes no message for another
  kSwapped,
};

class Findings;

class Schema {
 public:
  virtual ~Schema() = default;

  virtual Format format() const = 0;
  // The text to store and serve. Parsing it gives the same text again. The same holds for normalized().
  virtual std::string canonical() const = 0;
  virtual std::string normalized() const = 0;
  // For a sender that itself asks to normalize. Java's serializer then counts no entries of maps, so this text declares none.
  virtual std::string folded() const { return normalized(); }
  // The answer to `format=serialized`: Protobuf's descriptor in base64, and else canonical().
  virtual std::string serialized() const { return canonical(); }
  // Equal for two spellings of one schema, such as Avro with references and with their types written out, or a .proto
  // file and the descriptor of its generated code. A lookup compares it if no text matches. It is never stored.
  virtual std::string lookup_key() const { return normalized(); }
  // Requires: `stored` has the same lookup_key(). `is_folded`: the sender counts as in folded().
  virtual Positions positions_in(const Schema& /*stored*/, bool /*is_folded*/) const {
    return Positions::kSame;
  }

  // The JSON of a record's `data`, which begins behind the schema's id. The error is the reason, for people.
  Result<std::string, std::string> decode(std::string_view data) const;

  // For incompatibilities(). `writer` has the same format.
  virtual void check_reads(const Schema& writer, Findings& findings) const = 0;

 private:
  virtual std::string to_json(std::string_view data) const = 0;  // throws a Fault
};

using Parsed = std::shared_ptr<const Schema>;

// A byte order mark and CRLF make no difference.
Result<Parsed, Invalid> parse(const Source& source, Age age);

// A stored .proto text, with its numbers spelled so that every client's parser takes them.
std::string portable_proto_text(std::string_view text);

// Empty if compatible. Else at most 20 lines of "field: reason", which speak of "the new schema" and "the old schema".
// Different formats are incompatible, and so is a pair whose comparison exceeds kStepsMax or kComparedDepthMax.
std::vector<std::string> incompatibilities(const Schema& new_schema, const Schema& old_schema,
                                           Direction direction, Policy policy = Policy::kStrict);

}  // namespace kontiki::schema

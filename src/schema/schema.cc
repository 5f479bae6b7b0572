#include "schema/schema.h"

#include "schema/avro/avro_schema.h"
#include "schema/common/findings.h"
#include "schema/json/json_schema.h"
#include "schema/protobuf/proto_schema.h"
#include "schema/protobuf/spelling.h"

#include <exception>
#include <set>

namespace kontiki::schema {
namespace {

Source within_bounds(const Source& source) {
  Source checked{source.format, std::string(bare_text(source.text)), {}};
  Allowance references(kReferencesMax, "references");
  Allowance bytes(kSourceBytesMax, "bytes of a schema with its references");
  bytes.spend(checked.text.size());
  std::set<std::string_view> names;
  for (const Referenced& one : source.references) {
    if (!names.insert(one.name).second) continue;
    references.spend();
    bytes.spend(one.text.size());
    checked.references.push_back(one);
  }
  return checked;
}

Parsed parse_format(Source source, Flaws& flaws) {
  if (source.format == Format::kAvro) return std::make_shared<AvroSchema>(source, flaws);
  if (source.format == Format::kJson) return std::make_shared<JsonSchema>(source, flaws);
  auto first = std::make_shared<ProtoSchema>(source, flaws, false);
  if (first->canonical() == source.text) return first;
  // A descriptor can state things that no text can. Only the text is stored, so it must be valid by itself.
  source.text = first->canonical();
  const bool is_descriptor = first->is_descriptor();
  first = nullptr;
  flaws.set_mode(Flaws::Mode::kIgnore);
  try {
    return std::make_shared<ProtoSchema>(source, flaws, is_descriptor);
  } catch (const Fault& fault) {
    throw Fault{fmt::format("in its canonical text, {}", fault.message), {}, fault.too_large};
  }
}

// A predecessor that does not parse passes nothing on. The comparison with it reports its fault.
Flaws inherited_flaws(const Source& source) {
  Flaws flaws;
  flaws.set_mode(Flaws::Mode::kCollect);
  try {
    if (source.predecessor != nullptr) parse_format(within_bounds(*source.predecessor), flaws);
  } catch (const Fault&) {
    flaws = Flaws();
  }
  flaws.set_mode(Flaws::Mode::kRefuseNew);
  return flaws;
}

}  // namespace

std::string portable_proto_text(std::string_view text) {
  return with_plain_numbers(text);
}

std::string_view name_of(Format format) {
  return format == Format::kAvro ? "AVRO" : format == Format::kProtobuf ? "PROTOBUF" : "JSON";
}

std::optional<Format> format_named(std::string_view name) {
  for (const Format format : {Format::kAvro, Format::kProtobuf, Format::kJson})
    if (name == name_of(format)) return format;
  return std::nullopt;
}

Result<Parsed, Invalid> parse(const Source& source, Age age) {
  try {
    Flaws flaws = age == Age::kNew ? inherited_flaws(source) : Flaws();
    Parsed parsed = parse_format(within_bounds(source), flaws);
    Allowance(kTextBytesMax, "bytes of canonical text").spend(parsed->canonical().size());
    if (age == Age::kNew)
      Allowance(kTextBytesMax, "bytes of normalized text").spend(parsed->normalized().size());
    return parsed;
  } catch (const Fault& fault) {
    return unexpected(Invalid{unescaped(fault.text()), fault.too_large});
  } catch (const std::exception& error) {
    return unexpected(Invalid{fmt::format("the parser has failed with {}", cited(error.what()))});
  }
}

Result<std::string, std::string> Schema::decode(std::string_view data) const {
  try {
    Allowance(kDecodedBytesMax, "bytes of data").spend(data.size());
    return to_json(data);
  } catch (const Fault& fault) {
    return unexpected(unescaped(fault.text()));
  } catch (const std::exception& error) {
    return unexpected(fmt::format("the decoder has failed with {}", cited(error.what())));
  }
}

std::vector<std::string> incompatibilities(const Schema& new_schema, const Schema& old_schema,
                                           Direction direction, Policy policy) {
  if (new_schema.format() != old_schema.format())
    return {fmt::format("(top level): the new schema is {}, and the old schema is {}",
                        name_of(new_schema.format()), name_of(old_schema.format()))};
  Findings findings(direction, policy);
  try {
    if (direction == Direction::kBackward)
      new_schema.check_reads(old_schema, findings);
    else
      old_schema.check_reads(new_schema, findings);
  } catch (const Fault& fault) {
    if (auto lines = findings.take(); !lines.empty()) return lines;
    return {fmt::format(
        "(top level): the schemas are too complex to compare: {}; simplify them, or use the level NONE",
        fault.text())};
  }
  std::vector<std::string> lines = findings.take();
  for (std::string& line : lines) line = unescaped(line);
  return lines;
}

}  // namespace kontiki::schema

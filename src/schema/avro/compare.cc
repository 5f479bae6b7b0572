// The section "Schema Resolution" of the Avro specification.
#include "schema/avro/avro_schema.h"
#include "schema/common/findings.h"

namespace kontiki::schema {
namespace {

class AvroComparison {
 public:
  explicit AvroComparison(Findings& findings) : findings_(findings) {}

  void compare(const AvroType& reader, const AvroType& writer) {
    if (writer.kind == AvroKind::kUnion) {
      for (std::size_t i = 0; i < writer.inner.size(); ++i)
        if (!reads_in_place(reader, *writer.inner[i], i)) compare(reader, *writer.inner[i]);
    } else if (reader.kind == AvroKind::kUnion) {
      find_branch(reader, writer);
    } else if (!matches(reader, writer)) {
      findings_.fail(reader.kind == writer.kind
                         ? "{reader} has {0}, and {writer} has {1}; keep the name, or add an alias"
                         : "{reader} has {0}, which cannot read the {1} of {writer}",
                     reader.shown(), writer.shown());
    } else if (reader.kind > AvroKind::kString) {
      findings_.once({&reader, &writer, 0}, [&] { compare_contents(reader, writer); });
    }
  }

 private:
  bool matches(const AvroType& reader, const AvroType& writer) {
    using enum AvroKind;
    findings_.step(reader.full_name.size() + writer.full_name.size());
    if (reader.kind == writer.kind)
      return reader.name() == writer.name() || reader.aliases.contains(writer.full_name);
    if (reader.kind == kBytes || reader.kind == kString)
      return writer.kind == kBytes || writer.kind == kString;
    return kInt <= writer.kind && writer.kind < reader.kind && reader.kind <= kDouble;
  }

  // Most branches keep their position. A search for each one would exceed the steps in a wide union.
  bool reads_in_place(const AvroType& reader, const AvroType& branch, std::size_t position) {
    return reader.kind == AvroKind::kUnion && position < reader.inner.size() &&
           matches(*reader.inner[position], branch) &&
           findings_.holds([&] { compare(*reader.inner[position], branch); });
  }

  void find_branch(const AvroType& reader, const AvroType& writer) {
    std::vector<const AvroType*> candidates;
    for (const AvroType* branch : reader.inner)
      if (matches(*branch, writer)) candidates.push_back(branch);
    if (candidates.empty())
      return findings_.fail("the union of {reader} has no branch for the {0} of {writer}", writer.shown());
    for (std::size_t i = 1; i < candidates.size(); ++i)
      if (findings_.holds([&] { compare(*candidates[i], writer); })) return;
    compare(*candidates[0], writer);
  }

  void compare_contents(const AvroType& reader, const AvroType& writer) {
    if (!reader.inner.empty()) findings_.at("[]", [&] { compare(*reader.inner[0], *writer.inner[0]); });
    if (reader.size != writer.size)
      findings_.fail("the size is {0} in {reader}, and {1} in {writer}", std::to_string(reader.size),
                     std::to_string(writer.size));
    for (const AvroType::Field& field : reader.fields)
      findings_.at(field.name, [&] { compare_field(field, writer); });
    if (reader.kind != AvroKind::kEnum) return;
    const Json* fallback = reader.json->find("default");
    if (fallback != nullptr && fallback->is_string() && reader.members.contains(fallback->text)) return;
    for (const auto& [symbol, position] : writer.members) {
      findings_.step(symbol.size());
      if (!reader.members.contains(symbol))
        findings_.fail("the {0} of {reader} lacks the symbol {1} of {writer}, and has no default",
                       reader.shown(), cited(symbol));
    }
  }

  void compare_field(const AvroType::Field& field, const AvroType& writer) {
    auto found = writer.members.find(field.name);
    for (const Json& alias : field.json->items_of("aliases")) {
      findings_.step(alias.text.size());
      if (found == writer.members.end()) found = writer.members.find(alias.text);
    }
    if (found != writer.members.end()) return compare(*field.type, *writer.fields[found->second].type);
    if (field.json->find("default") == nullptr)
      findings_.fail("the field has no default in {reader}, and is missing in {writer}");
  }

  Findings& findings_;
};

}  // namespace

void AvroSchema::check_reads(const Schema& writer, Findings& findings) const {
  AvroComparison(findings).compare(*root_, *dynamic_cast<const AvroSchema&>(writer).root_);
}

}  // namespace kontiki::schema

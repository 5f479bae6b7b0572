#include "schema/protobuf/spelling.h"

#include "schema/protobuf/proto_schema.h"

#include <algorithm>
#include <functional>
#include <google/protobuf/stubs/strutil.h>
#include <map>
#include <re2/re2.h>
#include <set>
#include <utility>

namespace kontiki::schema {
namespace {

// An escape is these letters, any digits, and then 'H' for a hyphen or 'Z' for nothing.
constexpr std::string_view kNameEscape = "Zk0x9q";

bool is_in_proto_word(char c) {
  return pb::ascii_isalnum(c) || std::string_view("_.+-").contains(c);
}

// The length of the first comment, string, word or other character.
std::size_t proto_piece_bytes(std::string_view text) {
  if (text.starts_with("//")) return text.find('\n');
  if (text.starts_with("/*")) return std::min(text.find("*/", 2), text.size()) + 2;
  std::size_t end = 1;
  if (text.front() == '"' || text.front() == '\'') {
    while (end < text.size() && text[end] != text.front()) end += text[end] == '\\' ? 2 : 1;
    return end + 1;
  }
  while (is_in_proto_word(text.front()) && end < text.size() && is_in_proto_word(text[end])) ++end;
  return end;
}

std::string with_changed_pieces(std::string_view text, const std::function<void(std::string&)>& change) {
  std::string out;
  while (!text.empty()) {
    std::string piece(text.substr(0, proto_piece_bytes(text)));
    text.remove_prefix(piece.size());
    change(piece);
    out += piece;
  }
  return out;
}

bool is_proto_number(const std::string& word) {
  static const RE2 kNumber(R"(-?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?[fF]?)");
  return RE2::FullMatch(word, kNumber);
}

// Of a type's name, only the parts before the last one can belong to a package.
std::string escaped_package(std::string_view name, bool is_type) {
  const std::size_t end = is_type ? name.rfind('.') + 1 : name.size();
  std::string out;
  for (std::size_t i = 0; i < end; ++i) {
    if (pb::ascii_isdigit(name[i]) && (i == 0 || name[i - 1] == '.')) out.append(kNameEscape) += 'Z';
    if (name[i] == '-') out.append(kNameEscape);
    out += name[i] == '-' ? 'H' : name[i];
  }
  return out.append(name.substr(end));
}

using VisitProtoField = std::function<void(pb::Message&, const pb::FieldDescriptor*)>;

void visit_proto_fields(pb::Message& part, const VisitProtoField& visit) {
  const pb::Reflection& access = *part.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  access.ListFields(part, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    if (field->message_type() != nullptr && field->is_repeated())
      for (int i = 0; i < access.FieldSize(part, field); ++i)
        visit_proto_fields(*access.MutableRepeatedMessage(&part, field, i), visit);
    else if (field->message_type() != nullptr)
      visit_proto_fields(*access.MutableMessage(&part, field), visit);
    visit(part, field);
  }
}

std::string letters_of_field(std::string name) {
  std::erase(name, '_');
  pb::LowerString(&name);
  return name;
}

// The name of a map's entry must follow that of its field.
void escape_similar_fields(pb::DescriptorProto& message) {
  constexpr std::string_view kEntry = "Entry";
  std::map<std::string, pb::DescriptorProto*> entries;
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) {
    escape_similar_fields(nested);
    if (is_map_entry(nested) && nested.name().ends_with(kEntry) &&
        !entries.emplace(nested.name(), &nested).second)
      return;  // the linker reports it
  }
  std::set<std::string> names;
  for (const pb::FieldDescriptorProto& field : message.field())
    if (!names.insert(field.name()).second) return;  // the linker reports it
  std::set<std::string> letters;
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    if (letters.insert(letters_of_field(field.name())).second) continue;
    const std::string escape = fmt::format("{}{}Z", kNameEscape, std::max(field.number(), 0));
    field.mutable_name()->append(escape);
    if (const auto entry = entries.extract(field.type_name().substr(field.type_name().rfind('.') + 1)))
      for (std::string* name : {entry.mapped()->mutable_name(), field.mutable_type_name()})
        name->insert(name->size() - kEntry.size(), escape);
  }
}

}  // namespace

void check_no_escapes(std::string_view bytes) {
  if (bytes.contains(kNameEscape))
    throw Fault{fmt::format("the letters {} are reserved; change them", cited(kNameEscape))};
}

std::string with_escaped_packages(std::string_view text) {
  bool is_package = false;
  return with_changed_pieces(text, [&](std::string& piece) {
    if (piece == "=" || piece == ":") is_package = false;  // it was the name of a field
    if (!is_in_proto_word(piece.front())) return;
    if (std::exchange(is_package, piece == "package"))
      piece = escaped_package(piece, false);
    else if (piece.contains('.') && !is_proto_number(piece))
      piece = escaped_package(piece, true);
  });
}

void escape_names(pb::FileDescriptorProto& file) {
  visit_proto_fields(file, [](pb::Message& part, const pb::FieldDescriptor* field) {
    const pb::Reflection& access = *part.GetReflection();
    for (const std::string_view name : {"package", "type_name", "extendee", "input_type", "output_type"})
      if (field->name() == name)
        access.SetString(&part, field, escaped_package(access.GetString(part, field), name != "package"));
  });
  if (file.syntax() != "proto3") return;
  for (pb::DescriptorProto& message : *file.mutable_message_type()) escape_similar_fields(message);
}

std::string unescaped(std::string_view text) {
  std::string out;
  for (std::size_t at = text.find(kNameEscape); at != text.npos; at = text.find(kNameEscape)) {
    const std::size_t end = text.find_first_not_of("0123456789", at + kNameEscape.size());
    if (end == text.npos || (text[end] != 'H' && text[end] != 'Z')) break;
    out.append(text.substr(0, at)).append(text[end] == 'H' ? "-" : "");
    text.remove_prefix(end + 1);
  }
  return out.append(text);
}

void unescape_names(pb::FileDescriptorProto& file) {
  visit_proto_fields(file, [](pb::Message& part, const pb::FieldDescriptor* field) {
    const pb::Reflection& access = *part.GetReflection();
    if (field->name() == "uninterpreted_option") access.ClearField(&part, field);
    if (field->type() == pb::FieldDescriptor::TYPE_STRING && !field->is_repeated())
      access.SetString(&part, field, unescaped(access.GetString(part, field)));
  });
}

bool is_map_entry(const pb::DescriptorProto& message) {
  for (const pb::UninterpretedOption& option : message.options().uninterpreted_option())
    if (written_name_of(option) == "map_entry") return option.identifier_value() == "true";
  return message.options().map_entry();
}

void for_each_written_option(pb::FileDescriptorProto& file,
                             const std::function<void(const pb::UninterpretedOption&)>& visit) {
  visit_proto_fields(file, [&](pb::Message& part, const pb::FieldDescriptor* field) {
    const auto* option = dynamic_cast<const pb::UninterpretedOption*>(&part);
    if (option != nullptr && field->name() == "name") visit(*option);
  });
}

std::string written_name_of(const pb::UninterpretedOption& option) {
  std::string name;
  for (const auto& part : option.name())
    name.append(name.empty() ? "" : ".")
        .append(part.is_extension() ? fmt::format("({})", part.name_part()) : part.name_part());
  return name;
}

std::string with_plain_numbers(std::string_view text) {
  if (!text.contains('+') && !text.contains("- ")) return std::string(text);
  bool follows_minus = false;
  return with_changed_pieces(text, [&](std::string& piece) {
    if (std::exchange(follows_minus, piece == "-") && piece == " ") piece.clear();
    if (piece.contains('+') && is_proto_number(piece)) std::erase(piece, '+');
  });
}

}  // namespace kontiki::schema

#include "schema/protobuf/bounds.h"

#include <algorithm>

namespace kontiki::schema {

void ProtoBounds::check_tokens(pb::io::Tokenizer& tokens) {
  constexpr int kLevelsMax = 30;
  int braces = 0;
  int angles = 0;
  int dots = 0;
  for (bool is_first = true; tokens.Next(); is_first = false) {
    tokens_.spend();
    const auto& token = tokens.current();
    const Place place{token.line + 1, token.column + 1};
    if (is_first && token.text == "edition")
      throw Fault{"Protobuf editions are not supported; use the syntax proto2 or proto3", place};
    if (token.type != pb::io::Tokenizer::TYPE_SYMBOL) continue;
    const char symbol = token.text.front();
    if (symbol == '{' || symbol == '}') braces = std::max(0, braces + (symbol == '{' ? 1 : -1));
    if (symbol == '<' || symbol == '>') angles = std::max(0, angles + (symbol == '<' ? 1 : -1));
    if (symbol != '(' && symbol != ')') dots = symbol == '.' ? dots + 1 : 0;
    if (braces + angles > kLevelsMax)
      throw Fault{fmt::format("the schema is nested deeper than {} levels", kLevelsMax), place};
    if (dots > 2 * kLevelsMax)
      throw Fault{fmt::format("a name has more than {} parts", 2 * kLevelsMax), place};
  }
}

void ProtoBounds::check_file(const pb::FileDescriptorProto& file, bool is_from_text) {
  Allowance(kReferencesMax, "imports").spend(static_cast<std::size_t>(file.dependency_size()));
  option_bytes_ = 0;
  check_part(file, file.package().size(), is_from_text);
  // Two bytes of an option can make a message with room for all its fields.
  Allowance(16'000'000, "for the bytes of an option times the fields of a message")
      .spend(option_bytes_ * fields_most_);
}

void ProtoBounds::check_part(const pb::Message& part, std::size_t name_bytes, bool is_from_text) {
  const pb::Descriptor* type = part.GetDescriptor();
  const pb::Reflection& access = *part.GetReflection();
  if (const auto* unread = type->FindFieldByName("uninterpreted_option")) {
    const auto count = static_cast<std::size_t>(access.FieldSize(part, unread));
    if (!is_from_text && count > 0)
      throw Fault{"the descriptor has uninterpreted options; send the .proto text"};
    Allowance(1000, "options of one element").spend(count);
    option_bytes_ = std::max(option_bytes_, part.ByteSizeLong());
    return;
  }
  if (const auto* name = type->FindFieldByName("name");
      name != nullptr && type != pb::FileDescriptorProto::descriptor())
    name_bytes += 1 + access.GetString(part, name).size();
  Allowance(500, "bytes of a full name").spend(name_bytes);
  if (type == pb::DescriptorProto::descriptor()) messages_.spend();
  std::vector<const pb::FieldDescriptor*> fields;
  access.ListFields(part, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    if (field->message_type() == nullptr) continue;
    const int count = field->is_repeated() ? access.FieldSize(part, field) : 1;
    if (field->name() == "field") fields_most_ = std::max(fields_most_, static_cast<std::size_t>(count));
    if (field->name().ends_with("_range"))
      Allowance(1000, "ranges of numbers in one type").spend(static_cast<std::size_t>(count));
    for (int i = 0; i < count; ++i)
      check_part(
          field->is_repeated() ? access.GetRepeatedMessage(part, field, i) : access.GetMessage(part, field),
          name_bytes, is_from_text);
  }
}

}  // namespace kontiki::schema

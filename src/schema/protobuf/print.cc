// Writes a linked file as .proto text, with full names of types and without comments.
//
// A record names its message by a position. The library's own printer moves nested messages, and folds the entries of maps
// into `map<>`. This printer keeps the positions in the text and in its descriptor (positions.cc).
#include "base/utf8.h"
#include "schema/protobuf/proto_schema.h"
#include "schema/protobuf/spelling.h"

#include <algorithm>
#include <deque>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/stubs/strutil.h>
#include <google/protobuf/text_format.h>
#include <map>
#include <set>
#include <utility>

namespace kontiki::schema {
namespace {

template <class Owner, class Part>
std::vector<const Part*> listed(const Owner& owner, int count, const Part* (Owner::*get)(int) const) {
  std::vector<const Part*> parts;
  parts.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) parts.push_back((owner.*get)(i));
  return parts;
}

std::string proto_string(const std::string& text) {
  return fmt::format("\"{}\"", is_utf8(text) ? pb::strings::Utf8SafeCEscape(text) : pb::CEscape(text));
}

std::string usual_json_name(std::string_view name) {
  std::string usual;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const bool is_raised = i > 0 && name[i - 1] == '_' && name[i] >= 'a' && name[i] <= 'z';
    if (name[i] != '_') usual += is_raised ? static_cast<char>(name[i] - 'a' + 'A') : name[i];
  }
  return usual;
}

std::string number_range(int first, int last, int highest) {
  return first == last ? std::to_string(first)
                       : fmt::format("{} to {}", first, last == highest ? "max" : std::to_string(last));
}

bool is_group(const pb::FieldDescriptor* field) {
  return field->type() == pb::FieldDescriptor::TYPE_GROUP;
}

std::string proto_name_of(const auto& type) {
  if (type.is_placeholder()) throw Fault{fmt::format("{} is not defined", cited(type.full_name()))};
  return fmt::format(".{}", type.full_name());
}

std::string written_value_of(const pb::UninterpretedOption& option) {
  if (option.has_string_value()) return proto_string(option.string_value());
  if (option.has_aggregate_value()) return fmt::format("{{ {} }}", option.aggregate_value());
  if (option.has_positive_int_value()) return std::to_string(option.positive_int_value());
  if (option.has_negative_int_value()) return std::to_string(option.negative_int_value());
  return option.has_double_value() ? fmt::format("{:#}", option.double_value()) : option.identifier_value();
}

class ProtoPrinter {
 public:
  ProtoPrinter(const pb::FileDescriptor& file, pb::MessageFactory& factory, ProtoStyle style,
               const ProtoMessages& implied)
      : file_(file),
        factory_(factory),
        style_(style),
        sorts_(style != ProtoStyle::kCanonical),
        implied_(implied) {
    values_.SetSingleLineMode(true);
    values_.SetHideUnknownFields(true);
  }

  std::string print() {
    line(fmt::format("syntax = \"{}\";", pb::FileDescriptor::SyntaxName(file_.syntax())));
    if (!file_.package().empty()) line(fmt::format("package {};", file_.package()));
    auto imports = listed(file_, file_.dependency_count(), &pb::FileDescriptor::dependency);
    const auto passed_on =
        listed(file_, file_.public_dependency_count(), &pb::FileDescriptor::public_dependency);
    if (sorts_) std::ranges::sort(imports, {}, &pb::FileDescriptor::name);
    if (!imports.empty()) line("");
    for (const auto* one : imports)
      line(fmt::format("import {}{};", std::ranges::count(passed_on, one) > 0 ? "public " : "",
                       proto_string(one->name())));
    if (!options_of(file_.options()).empty()) line("");
    option_lines(file_.options());
    line("");
    members(file_, listed(file_, file_.message_type_count(), &pb::FileDescriptor::message_type), {});
    for (int i = 0; i < file_.service_count(); ++i) service(*file_.service(i));
    return with_plain_numbers(unescaped(out_));
  }

 private:
  using Fields = std::vector<const pb::FieldDescriptor*>;
  using Texts = std::vector<std::string>;
  // The messages of a scope that are not written yet. Null is the position of one that a map or a group declares.
  using Unwritten = std::deque<const pb::Descriptor*>;

  void line(std::string_view text) {
    bytes_.spend(2 * depth_ + text.size() + 1);
    out_.append(2 * depth_, ' ').append(text) += '\n';
  }
  void open(std::string_view word, std::string_view name) {
    line(fmt::format("{} {} {{", word, name));
    ++depth_;
  }
  void close() {
    --depth_;
    line("}");
  }

  template <class Options>
  Texts options_of(Options given) {
    Texts unknown;
    for (const pb::UninterpretedOption& one : given.uninterpreted_option())
      unknown.push_back(fmt::format("{} = {}", written_name_of(one), written_value_of(one)));
    given.clear_uninterpreted_option();
    Texts texts = known_options_of(given);
    texts.insert(texts.end(), unknown.begin(), unknown.end());
    return texts;
  }

  // Custom options are extensions that only the file's own pool knows.
  Texts known_options_of(const pb::Message& given) {
    const std::string bytes = given.SerializeAsString();
    if (bytes.empty()) return {};
    const pb::Descriptor* own = file_.pool()->FindMessageTypeByName(given.GetDescriptor()->full_name());
    const bool is_extended = own != nullptr && own->file()->name() == "google/protobuf/descriptor.proto";
    const std::unique_ptr<pb::Message> options(is_extended ? factory_.GetPrototype(own)->New() : given.New());
    if (!options->ParsePartialFromString(bytes)) throw Fault{"the value of an option does not fit its type"};
    Fields fields;
    options->GetReflection()->ListFields(*options, &fields);
    Texts texts;
    for (const pb::FieldDescriptor* one : fields)
      for (int i = 0; i < (one->is_repeated() ? options->GetReflection()->FieldSize(*options, one) : 1);
           ++i) {
        std::string value;
        for (const bool is_text : {true, false}) {
          values_.SetUseUtf8StringEscaping(is_text);
          values_.PrintFieldValueToString(*options, one, one->is_repeated() ? i : -1, &value);
          if (is_utf8(value)) break;
        }
        texts.push_back(fmt::format("{} = {}", option_name(*one),
                                    one->message_type() != nullptr ? fmt::format("{{ {}}}", value) : value));
        option_bytes_.spend(texts.back().size());
      }
    return texts;
  }

  // Clients know an option by its name without a leading dot. It needs one if a part of the package would hide it.
  std::string option_name(const pb::FieldDescriptor& option) const {
    if (!option.is_extension()) return option.name();
    const std::string& name = option.full_name();
    const bool is_hidden =
        (file_.package() + '.').contains(fmt::format(".{}.", name.substr(0, name.find('.'))));
    return fmt::format("({}{})", is_hidden ? "." : "", name);
  }

  void option_lines(const auto& options) {
    for (const std::string& text : options_of(options)) line(fmt::format("option {};", text));
  }
  static std::string bracketed(const Texts& texts) {
    return texts.empty() ? "" : fmt::format(" [{}]", fmt::join(texts, ", "));
  }

  template <class Type>
  void reserved(const Type& type, int past_end, int highest) {
    std::map<int, int> ranges;
    for (const auto* range : listed(type, type.reserved_range_count(), &Type::reserved_range))
      ranges[range->start] = range->end;
    for (const auto& [start, end] : ranges)
      line(fmt::format("reserved {};", number_range(start, end > INT32_MIN ? end - past_end : end, highest)));
    std::set<std::string> names;
    for (int i = 0; i < type.reserved_name_count(); ++i) names.insert(type.reserved_name(i));
    for (const std::string& name : names) line(fmt::format("reserved {};", proto_string(name)));
  }

  void message_body(const pb::Descriptor& type) {
    option_lines(type.options());
    reserved(type, 1, pb::FieldDescriptor::kMaxNumber);
    for (const auto* range : listed(type, type.extension_range_count(), &pb::Descriptor::extension_range))
      line(fmt::format("extensions {};",
                       number_range(range->start, range->end - 1, pb::FieldDescriptor::kMaxNumber)));
    members(type, listed(type, type.nested_type_count(), &pb::Descriptor::nested_type),
            listed(type, type.field_count(), &pb::Descriptor::field));
    close();
  }

  // Whether the field's own line declares its message.
  bool implies_type(const pb::FieldDescriptor* one) const {
    return is_group(one) ||
           (one->is_map() && (style_ >= ProtoStyle::kFolded || implied_.contains(one->message_type())));
  }

  Fields in_order(Fields fields) const {
    if (style_ == ProtoStyle::kKey || (sorts_ && std::ranges::none_of(fields, is_group)))
      std::ranges::sort(fields, {}, &pb::FieldDescriptor::number);
    return fields;
  }

  template <class Scope>
  void members(const Scope& scope, const std::vector<const pb::Descriptor*>& messages, const Fields& fields) {
    Fields extensions = listed(scope, scope.extension_count(), &Scope::extension);
    if (style_ == ProtoStyle::kKey) std::ranges::sort(extensions, {}, &pb::FieldDescriptor::name);
    Unwritten unwritten(messages.begin(), messages.end());
    for (const Fields* list : {&fields, &std::as_const(extensions)})
      for (const pb::FieldDescriptor* one : *list) {
        if (!implies_type(one)) continue;
        const auto position = static_cast<std::size_t>(one->message_type()->index());
        if (position >= unwritten.size() ||
            std::exchange(unwritten[position], nullptr) != one->message_type())
          throw Fault{fmt::format("the field {} needs a nested type of its own", cited(one->full_name()))};
      }
    if (style_ == ProtoStyle::kKey) std::erase(unwritten, nullptr);
    std::set<const pb::OneofDescriptor*> written;
    for (const pb::FieldDescriptor* one : in_order(fields)) {
      const pb::OneofDescriptor* oneof = one->real_containing_oneof();
      if (oneof != nullptr && !written.insert(oneof).second) continue;
      const Fields together =
          oneof != nullptr ? in_order(listed(*oneof, oneof->field_count(), &pb::OneofDescriptor::field))
                           : Fields{one};
      for (const auto* each : together) messages_before(each, unwritten);
      if (oneof != nullptr) {
        open("oneof", oneof->name());
        option_lines(oneof->options());
      }
      for (const auto* each : together) field(*each);
      if (oneof != nullptr) close();
    }
    for (const pb::FieldDescriptor* one : extensions) {
      next_messages(unwritten);
      messages_before(one, unwritten);
      open("extend", proto_name_of(*one->containing_type()));
      field(*one);
      close();
    }
    next_messages(unwritten);
    for (int i = 0; i < scope.enum_type_count(); ++i) enumeration(*scope.enum_type(i));
  }

  void next_messages(Unwritten& unwritten) {
    for (; !unwritten.empty() && unwritten.front() != nullptr; unwritten.pop_front()) {
      open("message", unwritten.front()->name());
      message_body(*unwritten.front());
    }
  }
  void messages_before(const pb::FieldDescriptor* one, Unwritten& unwritten) {
    if (!implies_type(one) || style_ == ProtoStyle::kKey) return;
    next_messages(unwritten);
    unwritten.pop_front();
  }

  void field(const pb::FieldDescriptor& one) {
    Texts options = options_of(one.options());
    if (one.has_default_value()) {
      pb::FieldDescriptorProto plain;
      one.CopyTo(&plain);
      const bool is_text = one.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING;
      options.push_back(fmt::format(
          "default = {}", is_text ? proto_string(one.default_value_string()) : plain.default_value()));
    }
    if (!one.json_name().empty() && unescaped(one.json_name()) != usual_json_name(unescaped(one.name())))
      options.push_back(fmt::format("json_name = {}", proto_string(one.json_name())));
    const bool names_entry = one.is_map() && !implies_type(&one);
    std::string label(names_entry ? "repeated" : proto_label_of(one));
    if (!label.empty()) label += ' ';
    if (!is_group(&one))
      return line(fmt::format("{}{} {} = {}{};", label,
                              names_entry ? proto_name_of(*one.message_type()) : proto_type_of(one),
                              one.name(), one.number(), bracketed(options)));
    open(label + "group",
         fmt::format("{} = {}{}", one.message_type()->name(), one.number(), bracketed(options)));
    message_body(*one.message_type());
  }

  // The first value is the default, so it stays first.
  void enumeration(const pb::EnumDescriptor& type) {
    open("enum", type.name());
    option_lines(type.options());
    reserved(type, 0, INT32_MAX);
    auto values = listed(type, type.value_count(), &pb::EnumDescriptor::value);
    if (sorts_)
      std::ranges::sort(values.begin() + 1, values.end(), {},
                        [](const auto* one) { return std::pair(one->number(), one->index()); });
    for (const auto* one : values)
      line(fmt::format("{} = {}{};", one->name(), one->number(), bracketed(options_of(one->options()))));
    close();
  }

  void service(const pb::ServiceDescriptor& type) {
    open("service", type.name());
    option_lines(type.options());
    for (const auto* one : listed(type, type.method_count(), &pb::ServiceDescriptor::method)) {
      open("rpc", fmt::format("{} ({}{}) returns ({}{})", one->name(),
                              one->client_streaming() ? "stream " : "", proto_name_of(*one->input_type()),
                              one->server_streaming() ? "stream " : "", proto_name_of(*one->output_type())));
      option_lines(one->options());
      close();
    }
    close();
  }

  const pb::FileDescriptor& file_;
  pb::MessageFactory& factory_;
  const ProtoStyle style_;
  const bool sorts_;
  const ProtoMessages& implied_;
  pb::TextFormat::Printer values_;
  Allowance bytes_{kTextBytesMax, "bytes of canonical text"};
  Allowance option_bytes_{kTextBytesMax, "bytes of options"};
  std::size_t depth_ = 0;
  std::string out_;
};

}  // namespace

std::string proto_type_of(const pb::FieldDescriptor& field) {
  const pb::Descriptor* message = field.message_type();
  if (field.is_map())
    return fmt::format("map<{}, {}>", proto_type_of(*message->field(0)), proto_type_of(*message->field(1)));
  if (message == nullptr && field.enum_type() == nullptr) return field.type_name();
  return message != nullptr ? proto_name_of(*message) : proto_name_of(*field.enum_type());
}

std::string_view proto_label_of(const pb::FieldDescriptor& field) {
  if (field.is_repeated()) return field.is_map() ? "" : "repeated";
  return field.is_required() ? "required" : field.has_optional_keyword() ? "optional" : "";
}

std::string ProtoSchema::print(const pb::FileDescriptor& file, ProtoStyle style) const {
  return ProtoPrinter(file, factory_, style, implied_).print();
}

}  // namespace kontiki::schema

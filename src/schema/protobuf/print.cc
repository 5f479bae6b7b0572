// Writes a linked file as .proto text, with full names of types and without comments.
//
// The library's own printer moves the entries of maps behind the nested messages. A record names its message by a
// position that counts those entries, so this printer keeps each message in its position.
#include "base/utf8.h"
#include "schema/protobuf/proto_schema.h"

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

class ProtoPrinter {
 public:
  ProtoPrinter(const pb::FileDescriptor& file, pb::MessageFactory& factory, bool sorts)
      : file_(file), factory_(factory), sorts_(sorts) {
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
    return std::move(out_);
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

  // Custom options are extensions that only the file's own pool knows.
  Texts options_of(const pb::Message& given) {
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

  void option_lines(const pb::Message& options) {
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

  Fields in_order(Fields fields) const {
    if (sorts_ && std::ranges::none_of(fields, is_group))
      std::ranges::sort(fields, {}, &pb::FieldDescriptor::number);
    return fields;
  }

  template <class Scope>
  void members(const Scope& scope, const std::vector<const pb::Descriptor*>& messages, const Fields& fields) {
    const Fields extensions = listed(scope, scope.extension_count(), &Scope::extension);
    Unwritten unwritten(messages.begin(), messages.end());
    for (const Fields* list : {&fields, &extensions})
      for (const pb::FieldDescriptor* one : *list) {
        if (!one->is_map() && !is_group(one)) continue;
        const auto position = static_cast<std::size_t>(one->message_type()->index());
        if (position >= unwritten.size() ||
            std::exchange(unwritten[position], nullptr) != one->message_type())
          throw Fault{fmt::format("the field {} needs a nested type of its own", cited(one->full_name()))};
      }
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
      open("extend", fmt::format(".{}", one->containing_type()->full_name()));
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
    if (!one->is_map() && !is_group(one)) return;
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
    if (!one.json_name().empty() && one.json_name() != usual_json_name(one.name()))
      options.push_back(fmt::format("json_name = {}", proto_string(one.json_name())));
    std::string label(proto_label_of(one));
    if (!label.empty()) label += ' ';
    if (!is_group(&one))
      return line(fmt::format("{}{} {} = {}{};", label, proto_type_of(one), one.name(), one.number(),
                              bracketed(options)));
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
      open("rpc", fmt::format("{} ({}.{}) returns ({}.{})", one->name(),
                              one->client_streaming() ? "stream " : "", one->input_type()->full_name(),
                              one->server_streaming() ? "stream " : "", one->output_type()->full_name()));
      option_lines(one->options());
      close();
    }
    close();
  }

  const pb::FileDescriptor& file_;
  pb::MessageFactory& factory_;
  const bool sorts_;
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
  return fmt::format(".{}", message != nullptr ? message->full_name() : field.enum_type()->full_name());
}

std::string_view proto_label_of(const pb::FieldDescriptor& field) {
  if (field.is_repeated()) return field.is_map() ? "" : "repeated";
  return field.is_required() ? "required" : field.has_optional_keyword() ? "optional" : "";
}

std::string ProtoSchema::print(const pb::FileDescriptor& file, bool sorts) const {
  return ProtoPrinter(file, factory_, sorts).print();
}

}  // namespace kontiki::schema

// libprotobuf parses a record. The JSON is written here: the library's writer has no bound on its output, hides unknown
// fields, and fails on an Any whose type is not in the schema.
#include "schema/common/decoding.h"
#include "schema/protobuf/proto_schema.h"
#include "schema/protobuf/spelling.h"

#include <algorithm>
#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/util/time_util.h>

namespace kontiki::schema {
namespace {

// Counts the memory that parsing will take: two bytes can make a message with room for all its fields.
void weigh_message(const pb::Descriptor* type, DataReader& in, Allowance& memory, std::size_t depth) {
  enum Wire : std::uint8_t { kVarint, kFixed64, kSized, kGroup, kGroupEnd, kFixed32 };
  Allowance(100, "messages within each other").spend(depth);
  memory.spend(64 + 24 * static_cast<std::size_t>(type != nullptr ? type->field_count() : 0));
  while (!in.rest().empty()) {
    memory.spend(32);
    const auto tag = static_cast<std::uint32_t>(in.varint());
    const auto number = static_cast<int>(tag >> 3);
    const std::uint32_t wire = tag & 7;
    const pb::FieldDescriptor* field = type != nullptr ? type->FindFieldByNumber(number) : nullptr;
    if (type != nullptr && field == nullptr)
      field = type->file()->pool()->FindExtensionByNumber(type, number);
    const pb::Descriptor* inner = field != nullptr ? field->message_type() : nullptr;
    if (type != nullptr && type->options().message_set_wire_format())
      throw Fault{"message sets are not supported"};
    if (wire == kGroupEnd) return;
    if (wire == kVarint) in.varint();
    if (wire == kFixed64 || wire == kFixed32) in.take(wire == kFixed64 ? 8 : 4);
    if (wire == kGroup) weigh_message(inner, in, memory, depth + 1);
    if (wire != kSized) continue;
    DataReader part(in.take(in.varint()));
    if (inner != nullptr) weigh_message(inner, part, memory, depth + 1);
  }
}

class ProtoJson {
 public:
  explicit ProtoJson(JsonOutput& out) : out_(out) {}

  // A field that cannot tell zero from absent is always written.
  void write(const pb::Message& message) {
    const pb::Descriptor& type = *message.GetDescriptor();
    const pb::Reflection& access = *message.GetReflection();
    if (access.GetUnknownFields(message).empty() && write_well_known(message)) return;
    out_.open('{');
    for (int i = 0; i < type.field_count(); ++i)
      if (const auto* field = type.field(i); !field->has_presence() || access.HasField(message, field))
        write_field(message, field);
    std::vector<const pb::FieldDescriptor*> present;
    if (type.extension_range_count() > 0) access.ListFields(message, &present);
    for (const auto* field : present)
      if (field->is_extension()) write_field(message, field);
    if (std::string unknown;
        access.GetUnknownFields(message).SerializeToString(&unknown) && !unknown.empty()) {
      out_.key("@unknown");
      out_.bytes(unknown);
    }
    out_.close('}');
  }

 private:
  // These two files always come from the library, so their fields are certain.
  bool write_well_known(const pb::Message& message) {
    using pb::util::TimeUtil;
    const pb::Descriptor& type = *message.GetDescriptor();
    if (type.file()->name() == "google/protobuf/wrappers.proto") {
      write_value(message, type.field(0), -1);
      return true;
    }
    if (type.file()->name() != "google/protobuf/timestamp.proto") return false;
    pb::Timestamp time;
    if (!time.ParseFromString(message.SerializeAsString()) ||
        time.seconds() < TimeUtil::kTimestampMinSeconds || time.seconds() > TimeUtil::kTimestampMaxSeconds ||
        time.nanos() < 0 || time.nanos() > 999'999'999)
      return false;
    out_.string(TimeUtil::ToString(time));
    return true;
  }

  void write_field(const pb::Message& message, const pb::FieldDescriptor* field) {
    const pb::Reflection& access = *message.GetReflection();
    out_.key(unescaped(field->is_extension() ? fmt::format("[{}]", field->full_name()) : field->name()));
    if (!field->is_repeated()) return write_value(message, field, -1);
    out_.open(field->is_map() ? '{' : '[');
    for (int i = 0; i < access.FieldSize(message, field); ++i) {
      if (field->is_map())
        write_entry(access.GetRepeatedMessage(message, field, i));
      else
        write_value(message, field, i);
    }
    out_.close(field->is_map() ? '}' : ']');
  }

  void write_entry(const pb::Message& entry) {
    const pb::FieldDescriptor* key = entry.GetDescriptor()->field(0);
    if (key->type() == pb::FieldDescriptor::TYPE_STRING) {
      out_.key(entry.GetReflection()->GetString(entry, key));
    } else {
      JsonOutput number(0);
      ProtoJson(number).write_value(entry, key, -1);
      out_.key(number.take());
    }
    write_value(entry, entry.GetDescriptor()->field(1), -1);
  }

  // `index` is -1 unless the field is repeated.
  void write_value(const pb::Message& message, const pb::FieldDescriptor* field, int index) {
    using Field = pb::FieldDescriptor;
    using Access = pb::Reflection;
    const Access& access = *message.GetReflection();
    const auto get = [&](auto single, auto repeated) {
      return index < 0 ? (access.*single)(message, field) : (access.*repeated)(message, field, index);
    };
    const auto plain = [&](auto single, auto repeated) {
      out_.literal(fmt::format("{}", get(single, repeated)));
    };
    switch (field->cpp_type()) {
      case Field::CPPTYPE_INT32:
        return plain(&Access::GetInt32, &Access::GetRepeatedInt32);
      case Field::CPPTYPE_INT64:
        return plain(&Access::GetInt64, &Access::GetRepeatedInt64);
      case Field::CPPTYPE_UINT32:
        return plain(&Access::GetUInt32, &Access::GetRepeatedUInt32);
      case Field::CPPTYPE_UINT64:
        return plain(&Access::GetUInt64, &Access::GetRepeatedUInt64);
      case Field::CPPTYPE_BOOL:
        return plain(&Access::GetBool, &Access::GetRepeatedBool);
      case Field::CPPTYPE_FLOAT:
        return out_.real(get(&Access::GetFloat, &Access::GetRepeatedFloat));
      case Field::CPPTYPE_DOUBLE:
        return out_.real(get(&Access::GetDouble, &Access::GetRepeatedDouble));
      case Field::CPPTYPE_ENUM: {
        const int number = get(&Access::GetEnumValue, &Access::GetRepeatedEnumValue);
        const auto* value = field->enum_type()->FindValueByNumber(number);
        return value != nullptr ? out_.string(value->name()) : out_.literal(std::to_string(number));
      }
      case Field::CPPTYPE_STRING: {
        const std::string text = get(&Access::GetString, &Access::GetRepeatedString);
        return field->type() == Field::TYPE_BYTES ? out_.bytes(text) : out_.string(text);
      }
      case Field::CPPTYPE_MESSAGE:
        return write(index < 0 ? access.GetMessage(message, field)
                               : access.GetRepeatedMessage(message, field, index));
    }
  }

  JsonOutput& out_;
};

std::unique_ptr<pb::Message> parsed_message(const pb::Descriptor& type, std::string_view data,
                                            pb::MessageFactory& factory) {
  DataReader in(data);
  Allowance memory(8 * decoded_bytes_max(data.size()), "bytes of memory");
  weigh_message(&type, in, memory, 1);
  std::unique_ptr<pb::Message> message(factory.GetPrototype(&type)->New());
  if (!message->ParsePartialFromArray(data.data(), static_cast<int>(data.size())))
    throw Fault{fmt::format("the data is not a message of the type {}", cited(type.full_name()))};
  return message;
}

}  // namespace

// Takes the path from the start of `data`. An empty path means the first message.
const pb::Descriptor& ProtoSchema::message_at(std::string_view& data, Counting counting) const {
  DataReader in(data);
  const std::int64_t count = in.zigzag();
  const pb::Descriptor* type = nullptr;
  for (std::int64_t i = 0; i < count || type == nullptr; ++i) {
    const std::int64_t index = count > 0 ? in.zigzag() : count;
    if (type != nullptr) {
      const auto nested = counted(*type, counting);
      type = index >= 0 && index < std::ssize(nested) ? nested[static_cast<std::size_t>(index)] : nullptr;
    } else if (index >= 0 && index < file_->message_type_count()) {
      type = file_->message_type(static_cast<int>(index));
    }
    if (type == nullptr || type->options().map_entry())
      throw Fault{fmt::format("the schema has no message at position {}", index)};
  }
  data = in.rest();
  return *type;
}

// A record does not say how its writer has counted. It is shown only if its fields rule out all messages but one.
std::string ProtoSchema::to_json(std::string_view data) const {
  std::vector<std::unique_ptr<pb::Message>> readings;
  ProtoMessages tried;
  std::string first_fault;
  const auto has_unknown_fields = [](const auto& one) {
    return !one->GetReflection()->GetUnknownFields(*one).empty();
  };
  for (const Counting counting : {Counting::kText, Counting::kDescriptor, Counting::kNoEntries}) {
    // JavaScript registers descriptors, so a text that declares its entries is not from there.
    if (counting == Counting::kNoEntries && declares_entries_ && !has_descriptor_note_ && !tried.empty())
      continue;
    try {
      std::string_view rest = data;
      const pb::Descriptor& type = message_at(rest, counting);
      if (tried.insert(&type).second) readings.push_back(parsed_message(type, rest, factory_));
    } catch (const Fault& fault) {
      if (first_fault.empty()) first_fault = fault.message;
    }
  }
  if (tried.empty() && file_->message_type_count() > 0) {
    try {  // KafkaJS writes the first message without a path
      readings.push_back(parsed_message(*file_->message_type(0), data, factory_));
    } catch (const Fault&) {
      throw Fault{first_fault};
    }
  }
  if (tried.empty() || !std::ranges::all_of(readings, has_unknown_fields))
    std::erase_if(readings, has_unknown_fields);
  if (readings.empty()) throw Fault{first_fault};
  if (readings.size() > 1)
    throw Fault{fmt::format(
        "the message may be {} or {}, since clients differ in whether a map has a position; declare nested messages before maps",
        cited(readings[0]->GetTypeName()), cited(readings[1]->GetTypeName()))};
  JsonOutput out(data.size());
  ProtoJson(out).write(*readings.front());
  return out.take();
}

}  // namespace kontiki::schema

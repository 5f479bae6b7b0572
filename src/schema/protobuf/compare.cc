// Messages are matched by name, and fields by number. Imported messages are compared where a field uses them.
#include "schema/common/findings.h"
#include "schema/protobuf/proto_schema.h"

#include <deque>
#include <set>

namespace kontiki::schema {
namespace {

// Types that can read each other have the same result.
pb::FieldDescriptor::Type wire_family(const pb::FieldDescriptor& field) {
  using Field = pb::FieldDescriptor;
  switch (field.type()) {
    case Field::TYPE_INT32:
    case Field::TYPE_UINT32:
    case Field::TYPE_UINT64:
    case Field::TYPE_BOOL:
    case Field::TYPE_ENUM:
      return Field::TYPE_INT64;
    case Field::TYPE_SINT32:
      return Field::TYPE_SINT64;
    case Field::TYPE_STRING:
      return Field::TYPE_BYTES;
    case Field::TYPE_SFIXED32:
      return Field::TYPE_FIXED32;
    case Field::TYPE_SFIXED64:
      return Field::TYPE_FIXED64;
    default:
      return field.type();
  }
}

class ProtoComparison {
 public:
  explicit ProtoComparison(Findings& findings) : findings_(findings) {}

  void compare(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer) {
    if (reader.package() != writer.package())
      return findings_.fail("the package is {0} in {reader}, and {1} in {writer}", cited(reader.package()),
                            cited(writer.package()));
    for (int i = 0; i < writer.message_type_count(); ++i)
      add(reader.FindMessageTypeByName(writer.message_type(i)->name()), writer.message_type(i));
    for (; !waiting_.empty(); waiting_.pop_front()) {
      const auto pair = waiting_.front();
      findings_.at(pair.second->full_name(), [&] {
        if (pair.first == nullptr) return findings_.fail("{writer} has this message, and {reader} does not");
        compare_messages(*pair.first, *pair.second);
      });
    }
  }

 private:
  void add(const pb::Descriptor* reader, const pb::Descriptor* writer) {
    if (!writer->options().map_entry() && seen_.insert(writer).second) waiting_.emplace_back(reader, writer);
  }

  void compare_messages(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    for (int i = 0; i < writer.nested_type_count(); ++i)
      add(reader.FindNestedTypeByName(writer.nested_type(i)->name()), writer.nested_type(i));
    for (int i = 0; i < writer.field_count(); ++i) {
      const pb::FieldDescriptor& written = *writer.field(i);
      findings_.at(written.name(), [&] { compare_fields(reader, written); });
    }
    for (int i = 0; i < reader.field_count(); ++i)
      if (const auto* read = reader.field(i);
          read->is_required() && writer.FindFieldByNumber(read->number()) == nullptr)
        findings_.at(read->name(),
                     [&] { findings_.fail("the field is required in {reader}, and missing in {writer}"); });
    for (int i = 0; i < reader.real_oneof_decl_count(); ++i) compare_oneof(*reader.oneof_decl(i), writer);
  }

  void compare_fields(const pb::Descriptor& reader, const pb::FieldDescriptor& written) {
    const pb::FieldDescriptor* read = reader.FindFieldByNumber(written.number());
    if (const auto* oneof = written.real_containing_oneof()) {
      const bool has_left = read == nullptr || (read->real_containing_oneof() == nullptr &&
                                                reader.FindOneofByName(oneof->name()) != nullptr);
      if (has_left)
        findings_.fail("the oneof {0} has this field in {writer}, and not in {reader}", cited(oneof->name()));
    }
    if (read == nullptr) {
      if (written.is_required()) findings_.fail("the field is required in {writer}, and missing in {reader}");
      return;
    }
    if (!reads_type(*read, written))
      return findings_.fail("{reader} has {0}, which cannot read the {1} of {writer}", proto_type_of(*read),
                            proto_type_of(written));
    const std::string_view label = proto_label_of(*read);
    const std::string_view before = proto_label_of(written);
    const bool is_number = pb::FieldDescriptor::IsTypePackable(read->type());
    if (read->is_required() != written.is_required() ||
        (is_number && !label.empty() && !before.empty() && label != before))
      findings_.fail("the field is {0} in {reader}, and {1} in {writer}", label.empty() ? "optional" : label,
                     before.empty() ? "optional" : before);
  }

  bool reads_type(const pb::FieldDescriptor& read, const pb::FieldDescriptor& written) {
    if (wire_family(read) != wire_family(written) || read.is_map() != written.is_map()) return false;
    const pb::Descriptor* reader = read.message_type();
    const pb::Descriptor* writer = written.message_type();
    if (reader == nullptr) return true;
    if (read.is_map())
      return reads_type(*reader->field(0), *writer->field(0)) &&
             reads_type(*reader->field(1), *writer->field(1));
    if (reader->full_name() != writer->full_name()) return false;
    add(reader, writer);
    return true;
  }

  // A reader keeps one field of a oneof. So the writer must not be able to set two of them.
  void compare_oneof(const pb::OneofDescriptor& oneof, const pb::Descriptor& writer) {
    const void* home = writer.FindOneofByName(oneof.name());
    for (int i = 0; i < oneof.field_count(); ++i) {
      const pb::FieldDescriptor* written = writer.FindFieldByNumber(oneof.field(i)->number());
      if (written == nullptr) continue;
      const void* origin = written->real_containing_oneof();
      if (origin == nullptr) origin = written;
      if (home == nullptr) home = origin;
      if (origin != home)
        findings_.at(written->name(), [&] {
          findings_.fail(
              "{reader} has this field in the oneof {0}, and {writer} can set it beside another field of that oneof",
              cited(oneof.name()));
        });
    }
  }

  Findings& findings_;
  std::set<const pb::Descriptor*> seen_;  // of the writer
  std::deque<std::pair<const pb::Descriptor*, const pb::Descriptor*>> waiting_;
};

}  // namespace

void ProtoSchema::check_reads(const Schema& writer, Findings& findings) const {
  ProtoComparison(findings).compare(*file_, *dynamic_cast<const ProtoSchema&>(writer).file_);
}

}  // namespace kontiki::schema

// ProtoSchema: a .proto file that libprotobuf has linked with its imports, in a pool of its own.
#pragma once

#include "schema/common/flaws.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

namespace kontiki::schema {

namespace pb = google::protobuf;

using ProtoMessages = std::set<const pb::Descriptor*>;

// Ends the text of a descriptor whose maps shift the positions of messages. Its senders count in two ways.
inline constexpr std::string_view kDescriptorNote = "// Registered as a descriptor.\n";

// kKey is kFolded with all nested messages behind the fields.
enum class ProtoStyle : std::uint8_t { kCanonical, kNormalized, kFolded, kKey };

class ProtoSchema final : public Schema {
 public:
  // Throws a Fault. `was_descriptor`: the text is the canonical() of a descriptor.
  ProtoSchema(const Source& source, Flaws& flaws, bool was_descriptor);

  Format format() const override { return Format::kProtobuf; }
  std::string canonical() const override { return canonical_; }
  std::string normalized() const override { return normalized_; }
  std::string folded() const override { return folded_; }
  std::string serialized() const override;
  std::string lookup_key() const override { return key_; }
  Positions positions_in(const Schema& stored, bool is_folded) const override;
  bool is_descriptor() const { return is_descriptor_; }
  void check_reads(const Schema& writer, Findings& findings) const override;

 private:
  // The nested messages that a client counts.
  enum class Counting : std::uint8_t {
    kDescriptor,  // all: Python, Go and .NET
    kNoEntries,   // all but the entries of maps: JavaScript
    kText,        // each that the text declares with the word `message`: Java
    kFoldedText,  // as kText, without entries: Java with normalize.schemas
  };

  std::vector<const pb::Descriptor*> counted(const pb::Descriptor& outer, Counting counting) const;
  const pb::Descriptor& message_at(std::string_view& data, Counting counting) const;  // throws a Fault
  void find_implied(const pb::Descriptor& outer, const std::set<std::string>& declared_entries);
  std::string to_json(std::string_view data) const override;
  std::string print(const pb::FileDescriptor& file, ProtoStyle style) const;  // throws a Fault

  pb::DescriptorPool pool_;
  mutable pb::DynamicMessageFactory factory_;  // safe for threads
  const pb::FileDescriptor* file_ = nullptr;
  bool is_descriptor_ = false;  // as it was sent
  bool has_descriptor_note_ = false;
  bool declares_entries_ = false;
  ProtoMessages implied_;  // the nested messages that `map<>` or `group` declares in the canonical text
  std::string canonical_;
  std::string normalized_;
  std::string folded_;
  std::string key_;  // with the references
};

// As a .proto file spells it: "int32", ".shop.Order" or "map<string, int32>".
std::string proto_type_of(const pb::FieldDescriptor& field);
// "optional", "required" or "repeated" if the file says so, and else empty.
std::string_view proto_label_of(const pb::FieldDescriptor& field);

}  // namespace kontiki::schema

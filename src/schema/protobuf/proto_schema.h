// ProtoSchema: a .proto file that libprotobuf has linked with its imports, in a pool of its own.
#pragma once

#include "schema/common/fault.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

namespace kontiki::schema {

namespace pb = google::protobuf;

class ProtoSchema final : public Schema {
 public:
  explicit ProtoSchema(const Source& source);  // throws a Fault

  Format format() const override { return Format::kProtobuf; }
  std::string canonical() const override { return canonical_; }
  std::string normalized() const override { return normalized_; }
  std::string serialized() const override;
  std::string lookup_key() const override { return normalized_ + referenced_; }
  void check_reads(const Schema& writer, Findings& findings) const override;

 private:
  std::string to_json(std::string_view data) const override;
  std::string print(const pb::FileDescriptor& file, bool sorts) const;  // throws a Fault

  pb::DescriptorPool pool_;
  mutable pb::DynamicMessageFactory factory_;  // safe for threads
  const pb::FileDescriptor* file_ = nullptr;
  std::string canonical_;
  std::string normalized_;
  std::string referenced_;  // the normalized texts of the references
};

// As a .proto file spells it: "int32", ".shop.Order" or "map<string, int32>".
std::string proto_type_of(const pb::FieldDescriptor& field);
// "optional", "required" or "repeated" if the file says so, and else empty.
std::string_view proto_label_of(const pb::FieldDescriptor& field);

}  // namespace kontiki::schema

#include "schema/protobuf/newer_options.h"

#include "base/check.h"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace kontiki::schema {
namespace {

constexpr std::string_view kNewerOptions = R"(
syntax = "proto2";
message MessageOptions { optional bool deprecated_legacy_json_field_conflicts = 11; }
message EnumOptions { optional bool deprecated_legacy_json_field_conflicts = 6; }
message EnumValueOptions { optional bool debug_redact = 3; }
message FieldOptions {
  optional bool debug_redact = 16;
  optional OptionRetention retention = 17;
  repeated OptionTargetType targets = 19;
  enum OptionRetention { RETENTION_UNKNOWN = 0; RETENTION_RUNTIME = 1; RETENTION_SOURCE = 2; }
  enum OptionTargetType {
    TARGET_TYPE_UNKNOWN = 0; TARGET_TYPE_FILE = 1; TARGET_TYPE_EXTENSION_RANGE = 2; TARGET_TYPE_MESSAGE = 3;
    TARGET_TYPE_FIELD = 4; TARGET_TYPE_ONEOF = 5; TARGET_TYPE_ENUM = 6; TARGET_TYPE_ENUM_ENTRY = 7;
    TARGET_TYPE_SERVICE = 8; TARGET_TYPE_METHOD = 9;
  }
}
message ExtensionRangeOptions {
  repeated Declaration declaration = 2;
  optional VerificationState verification = 3;
  message Declaration {
    optional int32 number = 1; optional string full_name = 2; optional string type = 3;
    optional bool reserved = 5; optional bool repeated = 6;
  }
  enum VerificationState { DECLARATION = 0; UNVERIFIED = 1; }
})";

const pb::FileDescriptorProto& newer_options() {
  static const pb::FileDescriptorProto kParsed = [] {
    pb::io::ArrayInputStream input(kNewerOptions.data(), static_cast<int>(kNewerOptions.size()));
    pb::io::Tokenizer tokens(&input, nullptr);
    pb::FileDescriptorProto file;
    const bool is_parsed = pb::compiler::Parser().Parse(&tokens, &file);
    CHECK(is_parsed);
    return file;
  }();
  return kParsed;
}

}  // namespace

void add_newer_options(pb::FileDescriptorProto& descriptors) {
  static_assert(GOOGLE_PROTOBUF_VERSION < 3'022'000,
                "take the options that this library has out of kNewerOptions");
  for (pb::DescriptorProto& known : *descriptors.mutable_message_type())
    for (const pb::DescriptorProto& newer : newer_options().message_type())
      if (known.name() == newer.name()) known.MergeFrom(newer);
}

// A text names them, and a descriptor has them as unknown fields.
bool may_have_newer_options(std::string_view text, pb::FileDescriptorProto file) {
  for (const pb::DescriptorProto& owner : newer_options().message_type())
    for (const pb::FieldDescriptorProto& option : owner.field())
      if (text.contains(option.name())) return true;
  const std::size_t bytes = file.ByteSizeLong();
  file.DiscardUnknownFields();
  return file.ByteSizeLong() != bytes;
}

}  // namespace kontiki::schema

// ProtoBounds: refuses input on which libprotobuf would overflow the stack, or take much time or memory. The library
// trusts its .proto files. One object counts for a schema with its references. Its functions throw a Fault.
#pragma once

#include "schema/protobuf/proto_schema.h"

#include <google/protobuf/io/tokenizer.h>

namespace kontiki::schema {

class ProtoBounds {
 public:
  // Before the parser runs.
  void check_tokens(pb::io::Tokenizer& tokens);
  // Before a descriptor is parsed.
  void check_descriptor(std::string_view bytes) { tokens_.spend(bytes.size() / 2); }
  // Before the linker runs.
  void check_file(const pb::FileDescriptorProto& file, bool is_from_text);

 private:
  void check_part(const pb::Message& part, std::size_t name_bytes, bool is_from_text);

  Allowance tokens_{kTokensMax, "tokens"};
  Allowance messages_{5000, "messages"};  // the library follows their fields by recursion
  std::size_t fields_most_ = 0;           // of one message
  std::size_t option_bytes_ = 0;
};

}  // namespace kontiki::schema

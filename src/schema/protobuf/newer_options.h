// The options of proto2 and proto3 that came after libprotobuf 3.21, such as debug_redact. The library reads options
// by the descriptor.proto of a file's own pool, so a pool learns them from an extended copy of that file. Pure functions.
#pragma once

#include "schema/protobuf/proto_schema.h"

#include <string_view>

namespace kontiki::schema {

// `descriptors` is a copy of the library's descriptor.proto.
void add_newer_options(pb::FileDescriptorProto& descriptors);
// False only if the file has none of them. `file` is the unlinked content of `text`.
bool may_have_newer_options(std::string_view text, pb::FileDescriptorProto file);

}  // namespace kontiki::schema

// Spellings on which the parsers of Protobuf disagree. Pure functions.
//
// libprotobuf 3.21 refuses two kinds of names that clients use: a package such as shop-db.2024, and proto3 fields such as
// `id` beside `_id`. The library gets these names with escapes, and every output loses the escapes again.
#pragma once

#include "schema/common/fault.h"

#include <functional>
#include <google/protobuf/descriptor.pb.h>

namespace kontiki::schema {

// Throws a Fault if the text or descriptor has the letters that begin an escape.
void check_no_escapes(std::string_view bytes);
std::string with_escaped_packages(std::string_view text);
void escape_names(google::protobuf::FileDescriptorProto& file);
std::string unescaped(std::string_view text);
// Also drops the options that no import declares, since they have no numbers.
void unescape_names(google::protobuf::FileDescriptorProto& file);

// These three are for a file or a part of it that is not linked.
bool is_map_entry(const google::protobuf::DescriptorProto& message);
void for_each_written_option(google::protobuf::FileDescriptorProto& file,
                             const std::function<void(const google::protobuf::UninterpretedOption&)>& visit);
std::string written_name_of(const google::protobuf::UninterpretedOption& option);

// Java's parser takes neither "1e+06" nor "- 1". They become "1e06" and "-1".
std::string with_plain_numbers(std::string_view text);

}  // namespace kontiki::schema

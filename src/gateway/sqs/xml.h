// The answers to requests that came as forms. Pure.
#pragma once

#include "gateway/sqs/shapes.h"

#include <string>
#include <string_view>

namespace kontiki::gateway::sqs {

inline constexpr std::string_view kSqsNamespace = "http://queue.amazonaws.com/doc/2012-11-05/";

// Whether XML 1.0 can hold it: UTF-8 without U+FFFE, U+FFFF and control characters other than tab and line ends. SQS asks
// this of bodies in both encodings.
bool is_xml_text(std::string_view text);

// Characters that XML cannot hold become U+FFFD.
std::string xml_answer(std::string_view action, const json::object& result, const Shape& shape,
                       std::string_view request_id, std::string_view xml_namespace = kSqsNamespace);
std::string xml_error(const FaultInfo& info, std::string_view message, std::string_view request_id);

}  // namespace kontiki::gateway::sqs

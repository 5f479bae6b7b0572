// Stack traces in the texts that workers give with a failure. Pure. Each view points into the argument.
#pragma once

#include "model/error_line.h"

#include <cstddef>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// The line that names the error in a worker's reason: the first one, unless the text begins with a trace of Python.
std::string_view error_line_of_reason(std::string_view reason);
// The same for a command's standard error that ends with a trace of Python, Java, Node, Ruby, Go or Rust. Otherwise empty.
std::string_view error_line_of_output(std::string_view output);
// Returns that line with the telling part of the message's further lines, as the libraries write it.
std::string error_of_output(std::string_view output);
// Returns the last line that is not blank.
std::string_view last_line_of_output(std::string_view output);

// The error of a trace, as UTF-8. A line above kErrorLineBytesMax loses its middle, because its end has the root cause.
std::string short_error_line(std::string_view line);

// UTF-8 of at most `bytes_max`, which is 100 or more. Of several lines it keeps both ends, as either may have the error.
std::string short_trace(std::string_view trace, std::size_t bytes_max);

}  // namespace kontiki::kafka_client

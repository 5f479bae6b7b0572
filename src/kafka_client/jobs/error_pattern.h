// The pattern of an error: its text with a * for each part that changes from job to job. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// In a folded pattern, this stands for any text. No other pattern has it.
inline constexpr std::string_view kAnyErrorText = "<...>";

// "status 503 from /invoices/5001/pay" becomes "status 503 from /invoices/*/pay". Numbers, ids, times, IP and e-mail
// addresses and the queries of URLs change. Status codes and the names of exceptions stay. The time is linear.
std::string error_pattern(std::string_view error);

struct CutPattern {
  std::string text = {};
  // The star at this index stands for the part that a long error has lost. A whole error has npos.
  std::size_t cut = std::string::npos;
};
CutPattern cut_error_pattern(std::string_view error);

}  // namespace kontiki::kafka_client

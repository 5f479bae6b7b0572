#include "share/worker_output.h"

#include "base/utf8.h"

namespace kontiki::share {
namespace {

constexpr char kBeforeOutput = '\xff';

}  // namespace

std::string with_output(std::string_view reason, std::string_view output) {
  return std::string(reason) + kBeforeOutput + short_text(output, kOutputBytesMax);
}

ReasonAndOutput split_reason(std::string_view both) {
  const std::size_t at = both.find(kBeforeOutput);
  if (at == std::string_view::npos) return {both, {}};
  return {both.substr(0, at), both.substr(at + 1)};
}

}  // namespace kontiki::share

#include "bucket/answers.h"

#include "base/printable.h"

#include <fmt/format.h>

#include <cstdlib>
#include <pugixml.hpp>

namespace kontiki::bucket {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Refusal Refusal::of(const posix::WebAnswer& answer, const std::string& secret) {
  constexpr std::size_t kTextBytesMax = 300;
  pugi::xml_document document;
  document.load_buffer(answer.body.data(), answer.body.size());
  pugi::xml_node error = document.child("Error");
  if (error.empty()) error = document.child("ErrorResponse").child("Error");
  Refusal refusal{.code = error.child_value("Code"), .text = fmt::format("status {}", answer.status)};
  std::string message = error.child_value("Message");
  if (message.ends_with('.')) message.pop_back();
  if (!refusal.code.empty()) refusal.text += " " + refusal.code;
  if (!message.empty() && (secret.empty() || !message.contains(secret))) refusal.text += ": " + message;
  refusal.text = printable(refusal.text.substr(0, kTextBytesMax));
  const bool may_pass = (answer.status >= 500 && answer.status != 501) || answer.status == 429 ||
                        answer.status == 408 || refusal.code == "RequestTimeout" ||
                        refusal.code == "BadDigest";
  if (may_pass) refusal.exit_code = ExitCode::kUnreachable;
  // The second status answers a range behind the end of an object.
  if (answer.status == 404 || answer.status == 416) refusal.exit_code = ExitCode::kNotFound;
  return refusal;
}

}  // namespace kontiki::bucket

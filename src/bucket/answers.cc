#include "bucket/answers.h"

#include "base/printable.h"
#include "cli/text_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <pugixml.hpp>

namespace kontiki::bucket {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

bool is_region_name(const std::string& text) {
  return !text.empty() && cli::lower_case(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") ==
                              std::string::npos;
}

const char* note_on_profile() {
  return variable("AWS_PROFILE").empty() ? "" : "; AWS_PROFILE is set, but Kontiki does not use it";
}

bool is_success(const posix::WebAnswer& answer) {
  // A range, which has the status 206, may begin with any bytes of a message. No whole object begins as XML does.
  if (answer.status != 200) return answer.status / 100 == 2;
  const std::size_t first = answer.body.find_first_not_of(" \t\r\n");
  if (first == std::string::npos || answer.body[first] != '<') return true;
  constexpr std::size_t kHeadBytes = 1024;
  pugi::xml_document head;
  head.load_buffer(answer.body.data() + first, std::min(answer.body.size() - first, kHeadBytes));
  const std::string root = cli::lower_case(head.document_element().name());
  return root != "error" && root != "html";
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
                        refusal.code == "BadDigest" || refusal.code == "InternalError" ||
                        refusal.code == "SlowDown" || refusal.code == "ServiceUnavailable";
  if (may_pass) refusal.exit_code = ExitCode::kUnreachable;
  // A proxy without a route also answers with 404. The second status answers a range behind the end of an object.
  const bool is_of_s3 = refusal.code == "NoSuchKey" || refusal.code == "NoSuchBucket";
  if ((answer.status == 404 && is_of_s3) || answer.status == 416) refusal.exit_code = ExitCode::kNotFound;
  const std::string region =
      answer.bucket_region.empty() ? error.child_value("Region") : answer.bucket_region;
  if (region.size() <= kTextBytesMax && is_region_name(region)) refusal.region = region;
  return refusal;
}

}  // namespace kontiki::bucket

// The parts that the requests to a bucket and to the sources of its keys share. Any thread.
#pragma once

#include "cli/exit_code.h"
#include "posix/network/web_request.h"

#include <string>
#include <utility>

namespace kontiki::bucket {

using cli::ExitCode;
using cli::Failure;
using cli::Outcome;

inline unexpected<Failure> failed(ExitCode code, std::string message) {
  return unexpected(Failure{code, std::move(message)});
}

// Empty if it is not set.
std::string variable(const char* name);

inline const char* aws_domain(const std::string& region) {
  return region.starts_with("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
}

bool is_region_name(const std::string& text);
// It ends an error about keys. It is empty unless AWS_PROFILE is set.
const char* note_on_profile();

// S3 may send the status 200 before it fails, and a proxy may answer with a page of its own.
bool is_success(const posix::WebAnswer& answer);

// An answer that is no success.
struct Refusal {
  // kUnreachable means that another try may succeed.
  ExitCode exit_code = ExitCode::kRefused;
  // Such as "NoSuchKey". It is empty if the answer has none.
  std::string code;
  // It is short and printable, and has the status, the code and the message.
  std::string text;
  // This is the region of the bucket, if the answer names it.
  std::string region = {};

  // A server may quote the request, so `secret` is taken out of the text.
  static Refusal of(const posix::WebAnswer& answer, const std::string& secret);
};

}  // namespace kontiki::bucket

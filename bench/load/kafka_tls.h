// KafkaTls: the light client's TLS and login on one connection to a broker, as KONTIKI_CLIENT_CONFIG describes them.
// The caller sends and receives, so a request takes as few system calls as without TLS. Any error ends the program.
#pragma once

#include "base/slice.h"
#include "kafka_frames.h"
#include "posix/tls/tls_context.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::bench {

class KafkaTls {
 public:
  // Waits for the handshake and the login. Returns null if the configuration asks for neither.
  static std::unique_ptr<KafkaTls> begin(int fd, const std::string& address);
  KafkaTls(int fd, posix::TlsContext::Ssl ssl);

  // The result is valid until the next call.
  std::string_view encrypt(std::string_view request);
  // Returns the answer once all of it has come. Requires: one request is under way.
  std::optional<Slice> decrypt(std::string_view received);

  // Waits for the answer.
  template <class Response, class Request>
  Response ask(const Request& request, std::int16_t version) {
    send_text(fd_, encrypt(frame_of(request, version)));
    const Slice answer = wait_for_answer();
    return response_of<Response>(answer, answer.size(), version);
  }

 private:
  void shake_hands();
  void log_in();
  Slice wait_for_answer();
  std::string_view take_output() const;

  const int fd_;
  const posix::TlsContext::Ssl ssl_;
  std::string answer_;  // as far as it has come
};

}  // namespace kontiki::bench

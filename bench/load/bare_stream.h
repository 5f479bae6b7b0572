// BareStream: one end of a blocking connection, with or without OpenSSL. Its system calls are as large with TLS as
// without. One thread uses it at a time.
#pragma once

#include "posix/tls/tls_context.h"

#include <memory>
#include <span>
#include <string_view>

namespace kontiki::bench {

// Has a new certificate that no authority has signed.
using BareTls = std::unique_ptr<ssl_ctx_st, posix::TlsContext::Free>;
BareTls make_bare_tls();

class BareStream {
 public:
  using Side = posix::TlsContext::Side;

  // `tls` may be null. The first call shakes hands. The caller closes the socket.
  BareStream(int socket, ssl_ctx_st* tls, Side side);

  void send(std::string_view bytes);
  // Returns false at the end of the stream.
  bool receive(std::span<char> bytes);

 private:
  int socket_;
  posix::TlsContext::Ssl ssl_;
};

}  // namespace kontiki::bench

// RawSocket: a connected blocking socket, with TLS if the ClientConfig says so. Closes it. Nothing arrives if
// it could not connect, or the other side is not who it should be.
#pragma once

#include "base/slice.h"
#include "client/connection/client_config.h"
#include "env/network.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <sys/time.h>

struct addrinfo;
struct ssl_st;  // OpenSSL's

namespace kontiki::client {

class RawSocket {
 public:
  // `seconds`: for connecting, and for each piece that is sent or received.
  RawSocket(const env::Address& address, int seconds, const ClientConfig& config);
  ~RawSocket();
  RawSocket(const RawSocket&) = delete;
  RawSocket& operator=(const RawSocket&) = delete;

  bool send(Bytes bytes);
  std::optional<Slice> receive(std::size_t size);

 private:
  void connect(const addrinfo& to);
  bool encrypt(const std::string& host, const ClientConfig& config);
  void close();

  struct Free {
    void operator()(ssl_st* ssl) const;
  };
  const timeval timeout_;
  int fd_ = -1;
  std::unique_ptr<ssl_st, Free> ssl_;  // null: not encrypted
};

}  // namespace kontiki::client

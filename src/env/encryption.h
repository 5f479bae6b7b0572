// The client's side of TLS, for code that may not know OpenSSL. posix/tls/tls_client.h makes an Encrypt. Values.
#pragma once

#include "env/executor.h"
#include "env/network.h"

#include <functional>
#include <memory>
#include <string>

namespace kontiki::env {

// Files are PEM. Empty texts stand for OpenSSL's defaults.
struct TlsClientOptions {
  bool checks_certificate = true;
  bool checks_host = true;
  bool has_contents = false;     // the next four fields hold what the files would, and no path
  std::string authorities = {};  // a file or a folder
  std::string revocations = {};
  std::string certificate = {};  // of this client
  std::string key = {};
  std::string key_password = {};
  std::string ciphers = {};
  std::string curves = {};
  std::string signatures = {};
};

struct Encrypted {
  std::unique_ptr<Connection> connection;
  std::function<std::string()> failure;  // of TLS itself, or empty. Requires: the connection lives.
};
// The other side's certificate must have `host` as its name, or as one of its addresses.
using Encrypt =
    std::function<Encrypted(std::unique_ptr<Connection> plain, Executor&, const std::string& host)>;

}  // namespace kontiki::env

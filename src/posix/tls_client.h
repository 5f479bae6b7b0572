// TlsClient: encrypts the connections of a client command, and checks the certificates of the brokers. One thread.
#pragma once

#include "posix/tls_connection.h"

#include <memory>
#include <string>

namespace kontiki::posix {

// Files are PEM. Empty texts stand for OpenSSL's defaults.
struct TlsClientOptions {
  bool checks_certificate = true;
  bool checks_host = true;
  std::string authorities = {};  // a file or a folder
  std::string revocations = {};
  std::string certificate = {};  // of this client
  std::string key = {};
  std::string key_password = {};
  std::string ciphers = {};
  std::string curves = {};
  std::string signatures = {};
};

class TlsClient {
 public:
  // An error names the file or the list that is wrong.
  static Result<TlsClient, std::string> open(const TlsClientOptions& options);

  // The other side's certificate must have `host` as its name, or as one of its addresses.
  TlsContext::Ssl new_ssl(const std::string& host) const;
  std::unique_ptr<TlsConnection> encrypt(std::unique_ptr<env::Connection> plain, env::Executor& executor,
                                         const std::string& host) const;

 private:
  std::unique_ptr<ssl_ctx_st, TlsContext::Free> context_;
  bool checks_host_ = true;
};

}  // namespace kontiki::posix

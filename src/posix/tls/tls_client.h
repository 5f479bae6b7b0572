// TlsClient: encrypts the connections of a command or a mirror, and checks the certificates of the brokers. One thread.
#pragma once

#include "env/encryption.h"
#include "posix/tls/tls_connection.h"

#include <memory>
#include <string>

namespace kontiki::posix {

using env::TlsClientOptions;

class TlsClient {
 public:
  // An error names the file or the list that is wrong.
  static Result<TlsClient, std::string> open(const TlsClientOptions& options);

  // The other side's certificate must have `host` as its name, or as one of its addresses.
  TlsContext::Ssl new_ssl(const std::string& host) const;

 private:
  std::unique_ptr<ssl_ctx_st, TlsContext::Free> context_;
  bool checks_host_ = true;
};

// An error is that of TlsClient::open().
Result<env::Encrypt, std::string> open_encryption(const TlsClientOptions& options);

}  // namespace kontiki::posix

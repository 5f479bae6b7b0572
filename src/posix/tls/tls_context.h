// TlsContext: the certificate and key of this process, and the authorities that it trusts, for all
// connections of one kind. Owned by server/; used from every shard.
#pragma once

#include "base/result.h"
#include "posix/tls/certificate_expiry.h"

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

struct ssl_ctx_st;  // OpenSSL's
struct ssl_st;

namespace kontiki::posix {

// All PEM.
struct TlsFiles {
  std::string certificate;  // our own, and behind it those between it and its authority
  std::string key;          // without a pass phrase
  // Whose certificates the other side must have one of; empty: it needs none. An authority that another one has
  // signed stands there without that one.
  std::string authorities;
};

class TlsContext {
 public:
  // An error says which file is wrong, and how.
  static Result<std::unique_ptr<TlsContext>, std::string> open(const TlsFiles& files);

  // Connections from now on use the files as they are now, if they have changed (true). If they are not
  // usable, everything stays as it is. On one thread only.
  Result<bool, std::string> refresh();
  CertificateExpiry expiry() const;
  std::int64_t days_left() const { return expiry().days; }
  const TlsFiles& files() const { return files_; }

  enum class Side : std::uint8_t { kServer, kClient };
  struct Free {
    void operator()(ssl_st* ssl) const;
    void operator()(ssl_ctx_st* context) const;
  };
  using Ssl = std::unique_ptr<ssl_st, Free>;
  Ssl new_ssl(Side side);

 private:
  explicit TlsContext(TlsFiles files) : files_(std::move(files)) {}

  const TlsFiles files_;
  std::string contents_;      // of the files, as they were read last
  mutable std::mutex mutex_;  // guards what is below
  std::unique_ptr<ssl_ctx_st, Free> context_;
};

}  // namespace kontiki::posix

// The end of a TLS context's use: the first certificate to expire among its own, the rest of its chain, and its authority.
#pragma once

#include <cstdint>
#include <string>

struct ssl_ctx_st;  // OpenSSL's
struct x509_st;

namespace kontiki::posix {

struct CertificateExpiry {
  std::int64_t days = 0;  // whole ones that are left; negative afterwards
  std::string subject;
  bool is_authority = false;  // else it stands in the file of our own certificate
};

CertificateExpiry first_expiry_of(ssl_ctx_st& context);
std::string subject_of(const x509_st* certificate);

}  // namespace kontiki::posix

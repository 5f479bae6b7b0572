#include "posix/tls/certificate_expiry.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <functional>
#include <vector>

namespace kontiki::posix {
namespace {

std::int64_t days_left_in(const X509* certificate) {
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(certificate));
  return seconds < 0 ? days - 1 : days;
}

std::vector<X509*> own_chain_of(SSL_CTX* context) {
  std::vector<X509*> chain{SSL_CTX_get0_certificate(context)};
  STACK_OF(X509)* rest = nullptr;
  SSL_CTX_get0_chain_certs(context, &rest);
  for (int i = 0; i < sk_X509_num(rest); ++i) chain.push_back(sk_X509_value(rest, i));
  return chain;
}

// The certificates that last longest come first.
std::vector<X509*> authorities_of(const SSL_CTX* context) {
  std::vector<X509*> all;
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  X509_STORE_lock(store);  // a handshake may sort the list
  const STACK_OF(X509_OBJECT)* trusted = X509_STORE_get0_objects(store);
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i)
    if (X509* one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i))) all.push_back(one);
  X509_STORE_unlock(store);
  std::ranges::sort(all, std::greater(), days_left_in);
  return all;
}

// The file may still hold an authority that was replaced. So the one that has signed our chain counts. If none has, they
// sign the other side, and the next to expire counts. Null if there are none.
X509* deciding_authority(const std::vector<X509*>& chain, const std::vector<X509*>& authorities) {
  for (X509* member : chain)
    for (X509* authority : authorities)
      if (X509_check_issued(authority, member) == X509_V_OK) return authority;
  X509* next = nullptr;
  for (X509* authority : authorities)
    if (next == nullptr || days_left_in(authority) >= 0) next = authority;
  return next;
}

}  // namespace

std::string subject_of(const X509* certificate) {
  std::array<char, 256> name{};
  return X509_NAME_oneline(X509_get_subject_name(certificate), name.data(), name.size());
}

CertificateExpiry first_expiry_of(SSL_CTX& context) {
  const std::vector<X509*> chain = own_chain_of(&context);
  const X509* first = *std::ranges::min_element(chain, {}, days_left_in);
  const X509* authority = deciding_authority(chain, authorities_of(&context));
  if (authority != nullptr && days_left_in(authority) < days_left_in(first))
    return {days_left_in(authority), subject_of(authority), true};
  return {days_left_in(first), subject_of(first), false};
}

}  // namespace kontiki::posix

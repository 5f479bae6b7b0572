// TlsConnection: the names in the certificate of the other side.
#include "base/check.h"
#include "posix/tls_connection.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>

namespace kontiki::posix {
namespace {

std::string subject_text(const X509_NAME* subject) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), &BIO_free);
  CHECK(out != nullptr, "OpenSSL has memory");
  // Letters beyond ASCII stay as they are, as in Java.
  constexpr auto kForm = static_cast<unsigned long>(XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  const int bytes = X509_NAME_print_ex(out.get(), subject, 0, kForm);
  if (bytes <= 0) return {};
  std::string text(static_cast<std::size_t>(bytes), '\0');
  return BIO_read(out.get(), text.data(), bytes) == bytes ? text : std::string();
}

std::string only_common_name(const X509_NAME* subject) {
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) return {};
  unsigned char* text = nullptr;
  const int bytes = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  if (bytes < 0) return {};
  std::string name(reinterpret_cast<const char*>(text), static_cast<std::size_t>(bytes));
  OPENSSL_free(text);
  return name;
}

}  // namespace

env::CertificateNames TlsConnection::certificate() const {
  const X509* peer = SSL_get0_peer_certificate(ssl_.get());
  if (peer == nullptr || SSL_get_verify_result(ssl_.get()) != X509_V_OK) return {};
  const X509_NAME* subject = X509_get_subject_name(peer);
  return {subject_text(subject), only_common_name(subject)};
}

}  // namespace kontiki::posix

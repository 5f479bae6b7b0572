#include "posix/tls/peer_certificate.h"

#include "base/check.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

namespace kontiki::posix {
namespace {

std::string fix_for_certificate(int error, const TlsFiles& files) {
  switch (error) {
    case X509_V_ERR_INVALID_PURPOSE:
      return "Issue it with extendedKeyUsage=serverAuth,clientAuth and keyUsage=digitalSignature, by a CA that allows both uses";
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "Renew it, or fix this machine's clock";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return fmt::format("Add its CA to {}, and append any intermediate certificates to {}",
                         files.authorities, files.certificate);
    default:
      return "Issue it again";
  }
}

}  // namespace

Result<void, std::string> check_peer_certificate(TlsContext& context) {
  const TlsContext::Ssl ssl = context.new_ssl(TlsContext::Side::kServer);
  STACK_OF(X509)* chain = nullptr;
  SSL_ctrl(ssl.get(), SSL_CTRL_GET_CHAIN_CERTS, 0, static_cast<void*>(&chain));
  X509* own = SSL_get_certificate(ssl.get());
  for (const char* use : {"ssl_server", "ssl_client"}) {
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> trial(X509_STORE_CTX_new(),
                                                                                &X509_STORE_CTX_free);
    const bool is_set_up =
        trial != nullptr &&
        X509_STORE_CTX_init(trial.get(), SSL_CTX_get_cert_store(SSL_get_SSL_CTX(ssl.get())), own, chain) ==
            1 &&
        X509_STORE_CTX_set_default(trial.get(), use) == 1;
    CHECK(is_set_up, "OpenSSL has memory");
    X509_VERIFY_PARAM* rules = X509_STORE_CTX_get0_param(trial.get());
    X509_VERIFY_PARAM_set_auth_level(rules, SSL_get_security_level(ssl.get()));
    X509_VERIFY_PARAM_set1(rules, SSL_get0_param(ssl.get()));
    if (X509_verify_cert(trial.get()) == 1) continue;
    ERR_clear_error();
    const int error = X509_STORE_CTX_get_error(trial.get());
    const X509* wrong = X509_STORE_CTX_get_current_cert(trial.get());
    return unexpected(fmt::format("other brokers would refuse the certificate in {}: {} ({}). {}",
                                  context.files().certificate, X509_verify_cert_error_string(error),
                                  subject_of(wrong != nullptr ? wrong : own),
                                  fix_for_certificate(error, context.files())));
  }
  return {};
}

}  // namespace kontiki::posix

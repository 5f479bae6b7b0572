#include "posix/tls_client.h"

#include "base/check.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <utility>

namespace kontiki::posix {
namespace {

unexpected<std::string> unusable(const char* what, const std::string& value) {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  return unexpected(
      fmt::format("cannot use {} '{}': {}", what, value, reason == nullptr ? "it cannot be read" : reason));
}

bool load_authorities(SSL_CTX* context, const std::string& path) {
  if (path.empty()) return SSL_CTX_set_default_verify_paths(context) == 1;
  std::error_code unreadable;
  return std::filesystem::is_directory(path, unreadable)
             ? SSL_CTX_load_verify_dir(context, path.c_str()) == 1
             : SSL_CTX_load_verify_file(context, path.c_str()) == 1;
}

}  // namespace

Result<TlsClient, std::string> TlsClient::open(const TlsClientOptions& options) {
  ERR_clear_error();
  TlsClient client;
  client.checks_host_ = options.checks_host;
  client.context_.reset(SSL_CTX_new(TLS_client_method()));
  SSL_CTX* context = client.context_.get();
  if (context == nullptr) return unusable("the configuration of OpenSSL in", "openssl.cnf");
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);  // TlsConnection counts records without data
  if (options.checks_certificate) SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  if (!load_authorities(context, options.authorities))
    return unusable("the authorities in", options.authorities);
  if (!options.revocations.empty()) {
    if (SSL_CTX_load_verify_file(context, options.revocations.c_str()) != 1)
      return unusable("the revocation list", options.revocations);
    X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_CRL_CHECK);
  }
  if (!options.ciphers.empty() && SSL_CTX_set_cipher_list(context, options.ciphers.c_str()) != 1)
    return unusable("the ciphers", options.ciphers);
  if (!options.curves.empty() && SSL_CTX_set1_groups_list(context, options.curves.c_str()) != 1)
    return unusable("the curves", options.curves);
  if (!options.signatures.empty() && SSL_CTX_set1_sigalgs_list(context, options.signatures.c_str()) != 1)
    return unusable("the signature algorithms", options.signatures);
  if (options.certificate.empty()) return client;
  if (SSL_CTX_use_certificate_chain_file(context, options.certificate.c_str()) != 1)
    return unusable("the certificate", options.certificate);
  // Without a password, even an empty one, OpenSSL would ask at the terminal.
  std::string password = options.key_password;
  SSL_CTX_set_default_passwd_cb_userdata(context, password.data());
  const bool has_key = SSL_CTX_use_PrivateKey_file(context, options.key.c_str(), SSL_FILETYPE_PEM) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (!has_key) return unusable("the private key", options.key);
  return client;
}

TlsContext::Ssl TlsClient::new_ssl(const std::string& host) const {
  TlsContext::Ssl ssl(SSL_new(context_.get()));
  CHECK(ssl != nullptr, "OpenSSL has memory");
  SSL_set_connect_state(ssl.get());
  X509_VERIFY_PARAM* expected = SSL_get0_param(ssl.get());
  const bool is_address = checks_host_ && X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) == 1;
  if (checks_host_ && !is_address) {
    const int is_set = X509_VERIFY_PARAM_set1_host(expected, host.c_str(), 0);
    CHECK(is_set == 1, "OpenSSL has memory");
  }
  if (!is_address) SSL_set_tlsext_host_name(ssl.get(), host.c_str());
  return ssl;
}

std::unique_ptr<TlsConnection> TlsClient::encrypt(std::unique_ptr<env::Connection> plain,
                                                  env::Executor& executor, const std::string& host) const {
  return std::make_unique<TlsConnection>(std::move(plain), executor, new_ssl(host));
}

}  // namespace kontiki::posix

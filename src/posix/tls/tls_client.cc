#include "posix/tls/tls_client.h"

#include "base/check.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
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

using PemText = std::unique_ptr<BIO, decltype(&BIO_free)>;

PemText pem_text(const std::string& text) {
  PemText bytes(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &BIO_free);
  CHECK(bytes != nullptr, "OpenSSL has memory");
  return bytes;
}

// Calls `take` for each block of a kind. False if there is none, or if one is refused.
template <class Block, class Take>
bool for_each_pem(const std::string& text, Block* (*read)(BIO*, Block**, pem_password_cb*, void*),
                  void (*release)(Block*), const Take& take) {
  const PemText bytes = pem_text(text);
  std::string no_password;
  std::size_t count = 0;
  while (Block* block = read(bytes.get(), nullptr, nullptr, no_password.data())) {
    const bool is_taken = take(block, count++) == 1;
    release(block);
    if (!is_taken) return false;
  }
  if (count == 0 || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) return false;
  ERR_clear_error();
  return true;
}

// An error names the setting, and never its value.
Result<void, std::string> load_contents(SSL_CTX* context, const TlsClientOptions& options) {
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  const auto trust = [store](X509* one, std::size_t) { return X509_STORE_add_cert(store, one); };
  if (options.authorities.empty() ? !load_authorities(context, "")
                                  : !for_each_pem(options.authorities, PEM_read_bio_X509, X509_free, trust))
    return unusable("the authorities in", "ssl.ca.pem");
  const auto revoke = [store](X509_CRL* one, std::size_t) { return X509_STORE_add_crl(store, one); };
  if (!options.revocations.empty() &&
      !for_each_pem(options.revocations, PEM_read_bio_X509_CRL, X509_CRL_free, revoke))
    return unusable("the revocation list", "ssl.crl.pem");
  if (options.certificate.empty()) return {};
  const auto present = [context](X509* one, std::size_t place) -> long {
    return place == 0 ? SSL_CTX_use_certificate(context, one) : SSL_CTX_add1_chain_cert(context, one);
  };
  if (!for_each_pem(options.certificate, PEM_read_bio_X509, X509_free, present))
    return unusable("the certificate", "ssl.certificate.pem");
  std::string password = options.key_password;
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(pem_text(options.key).get(), nullptr, nullptr, password.data()),
      &EVP_PKEY_free);
  if (key == nullptr || SSL_CTX_use_PrivateKey(context, key.get()) != 1)
    return unusable("the private key", "ssl.key.pem");
  return {};
}

Result<void, std::string> load_files(SSL_CTX* context, const TlsClientOptions& options) {
  if (!load_authorities(context, options.authorities))
    return unusable("the authorities in", options.authorities);
  if (!options.revocations.empty() && SSL_CTX_load_verify_file(context, options.revocations.c_str()) != 1)
    return unusable("the revocation list", options.revocations);
  if (options.certificate.empty()) return {};
  if (SSL_CTX_use_certificate_chain_file(context, options.certificate.c_str()) != 1)
    return unusable("the certificate", options.certificate);
  // Without a password, even an empty one, OpenSSL would ask at the terminal.
  std::string password = options.key_password;
  SSL_CTX_set_default_passwd_cb_userdata(context, password.data());
  const bool has_key = SSL_CTX_use_PrivateKey_file(context, options.key.c_str(), SSL_FILETYPE_PEM) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (!has_key) return unusable("the private key", options.key);
  return {};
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
  if (const auto loaded = (options.has_contents ? load_contents : load_files)(context, options); !loaded)
    return unexpected(loaded.error());
  if (!options.revocations.empty())
    X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_CRL_CHECK);
  if (!options.ciphers.empty() && SSL_CTX_set_cipher_list(context, options.ciphers.c_str()) != 1)
    return unusable("the ciphers", options.ciphers);
  if (!options.curves.empty() && SSL_CTX_set1_groups_list(context, options.curves.c_str()) != 1)
    return unusable("the curves", options.curves);
  if (!options.signatures.empty() && SSL_CTX_set1_sigalgs_list(context, options.signatures.c_str()) != 1)
    return unusable("the signature algorithms", options.signatures);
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

Result<env::Encrypt, std::string> open_encryption(const TlsClientOptions& options) {
  auto opened = TlsClient::open(options);
  if (!opened) return unexpected(opened.error());
  return [client = std::make_shared<const TlsClient>(std::move(*opened))](
             std::unique_ptr<env::Connection> plain, env::Executor& executor, const std::string& host) {
    auto made = std::make_unique<TlsConnection>(std::move(plain), executor, client->new_ssl(host));
    const TlsConnection* encrypted = made.get();
    return env::Encrypted{std::move(made), [encrypted] { return encrypted->failure(); }};
  };
}

}  // namespace kontiki::posix

#include "posix/tls/tls_context.h"

#include "base/check.h"
#include "base/log.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <fstream>
#include <iterator>
#include <utility>

namespace kontiki::posix {
namespace {

using Context = std::unique_ptr<ssl_ctx_st, TlsContext::Free>;

Result<std::string, std::string> read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string contents{std::istreambuf_iterator<char>(file), {}};
  if (!file || contents.empty())
    return unexpected("cannot read " + path + ", or it is empty; does it exist, and may this user read it?");
  return contents;
}

unexpected<std::string> wrong(const std::string& path, const char* what) {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  return unexpected(path + " " + what + (reason == nullptr ? "" : std::string(" (") + reason + ")"));
}

// Asking at the terminal would stop a service for ever.
int no_pass_phrase(char*, int, int, void*) {
  return -1;
}

// Groups of large numbers cost us a hundred times what they cost the client, whoever it is. In FIPS mode
// OpenSSL has no X25519.
bool set_groups(SSL_CTX* ctx) {
  for (const char* groups : {"X25519:P-256:P-384", "P-256:P-384"})
    if (SSL_CTX_set1_groups_list(ctx, groups) == 1) return true;
  return false;
}

// The obvious answer to an error in a chain is to add the root, which lets in all that it has signed.
void warn_of_roots(const std::string& path, X509_STORE* trusted) {
  const STACK_OF(X509_OBJECT)* all = X509_STORE_get0_objects(trusted);
  for (int i = 0; i < sk_X509_OBJECT_num(all); ++i)
    for (int k = 0; k < sk_X509_OBJECT_num(all); ++k) {
      X509* upper = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(all, i));
      X509* lower = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(all, k));
      if (upper == nullptr || lower == nullptr || X509_check_ca(lower) == 0) continue;
      if (X509_check_issued(upper, lower) != X509_V_OK || X509_check_issued(lower, lower) == X509_V_OK)
        continue;
      log(LogLevel::kWarning,
          "{} trusts all certificates signed by {}, and not only those signed by {}. To trust only "
          "those, remove {} from the file",
          path, subject_of(upper), subject_of(lower), subject_of(upper));
    }
}

Result<Context, std::string> load(const TlsFiles& files) {
  ERR_clear_error();
  Context context(SSL_CTX_new(TLS_method()));
  SSL_CTX* ctx = context.get();
  if (ctx == nullptr || !set_groups(ctx))
    return wrong("OpenSSL", "has nothing to encrypt with on this machine: correct its openssl.cnf");
  ERR_clear_error();
  SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
  SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);          // of connections at rest
  SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);  // clients keep their sessions themselves
  SSL_CTX_set_default_passwd_cb(ctx, &no_pass_phrase);
  SSL_CTX_clear_mode(ctx, SSL_MODE_AUTO_RETRY);  // records without data are counted
  constexpr unsigned char kName[] = "kontiki";   // sessions are for this program
  SSL_CTX_set_session_id_context(ctx, kName, sizeof kName - 1);

  if (SSL_CTX_use_certificate_chain_file(ctx, files.certificate.c_str()) != 1)
    return wrong(files.certificate, "holds no certificate in PEM");
  if (SSL_CTX_use_PrivateKey_file(ctx, files.key.c_str(), SSL_FILETYPE_PEM) != 1)
    return wrong(files.key, "holds no private key in PEM without a pass phrase, or not the certificate's");
  if (SSL_CTX_check_private_key(ctx) != 1) return wrong(files.key, "is not the certificate's key");
  if (files.authorities.empty()) return context;
  if (SSL_CTX_load_verify_locations(ctx, files.authorities.c_str(), nullptr) != 1)
    return wrong(files.authorities, "holds no certificates in PEM");
  // An authority of the file is trusted by itself, also if another one has signed it.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(ctx), X509_V_FLAG_PARTIAL_CHAIN);
  warn_of_roots(files.authorities, SSL_CTX_get_cert_store(ctx));
  SSL_CTX_set_client_CA_list(ctx, SSL_load_client_CA_file(files.authorities.c_str()));
  SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return context;
}

}  // namespace

void TlsContext::Free::operator()(ssl_st* ssl) const {
  SSL_free(ssl);
}
void TlsContext::Free::operator()(ssl_ctx_st* context) const {
  SSL_CTX_free(context);
}

Result<std::unique_ptr<TlsContext>, std::string> TlsContext::open(const TlsFiles& files) {
  std::unique_ptr<TlsContext> context(new TlsContext(files));
  if (const auto loaded = context->refresh(); !loaded) return unexpected(loaded.error());
  return context;
}

Result<bool, std::string> TlsContext::refresh() {
  std::string contents;
  for (const std::string* path : {&files_.certificate, &files_.key, &files_.authorities}) {
    if (path->empty()) continue;
    const auto one = read(*path);
    if (!one) return unexpected(one.error());
    contents += *one;
  }
  if (contents == contents_) return false;
  auto loaded = load(files_);
  if (!loaded) return unexpected(loaded.error());
  contents_ = std::move(contents);
  const std::lock_guard lock(mutex_);
  std::swap(context_, *loaded);  // connections that have the old one keep it
  return true;
}

CertificateExpiry TlsContext::expiry() const {
  const std::lock_guard lock(mutex_);
  return first_expiry_of(*context_);
}

TlsContext::Ssl TlsContext::new_ssl(Side side) {
  const std::lock_guard lock(mutex_);
  Ssl ssl(SSL_new(context_.get()));
  CHECK(ssl != nullptr, "OpenSSL has memory");
  side == Side::kServer ? SSL_set_accept_state(ssl.get()) : SSL_set_connect_state(ssl.get());
  return ssl;
}

}  // namespace kontiki::posix

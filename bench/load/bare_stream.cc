#include "bare_stream.h"

#include "loopback.h"

#include <openssl/ssl.h>

namespace kontiki::bench {
namespace {

constexpr long kCallBytes = 256 << 10;

void require(bool has_succeeded, const char* what) {
  if (!has_succeeded) fail(fmt::format("OpenSSL cannot {}", what));
}

}  // namespace

BareTls make_bare_tls() {
  BareTls context(SSL_CTX_new(TLS_method()));
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_EC_gen("P-256"), &EVP_PKEY_free);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(X509_new(), &X509_free);
  require(context && key && certificate && X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0) &&
              X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 3600) &&
              X509_set_pubkey(certificate.get(), key.get()) == 1 &&
              X509_sign(certificate.get(), key.get(), EVP_sha256()) > 0 &&
              SSL_CTX_use_certificate(context.get(), certificate.get()) == 1 &&
              SSL_CTX_use_PrivateKey(context.get(), key.get()) == 1,
          "make a certificate");
  return context;
}

BareStream::BareStream(int socket, ssl_ctx_st* tls, Side side) : socket_(socket) {
  if (tls == nullptr) return;
  ssl_.reset(SSL_new(tls));
  // OpenSSL's own read-ahead is slower: it moves the rest of its buffer for each record.
  BIO* buffer = BIO_new(BIO_f_buffer());
  require(ssl_ && buffer != nullptr && BIO_set_buffer_size(buffer, kCallBytes) == 1, "allocate a connection");
  BIO_push(buffer, BIO_new_socket(socket, BIO_NOCLOSE));
  SSL_set_bio(ssl_.get(), buffer, buffer);
  SSL_set_options(ssl_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
  side == Side::kServer ? SSL_set_accept_state(ssl_.get()) : SSL_set_connect_state(ssl_.get());
}

void BareStream::send(std::string_view bytes) {
  if (!ssl_) return send_all(socket_, bytes);
  std::size_t written = 0;
  require(SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written) == 1 &&
              BIO_flush(SSL_get_wbio(ssl_.get())) == 1,
          "send");
}

bool BareStream::receive(std::span<char> bytes) {
  if (!ssl_) return receive_all(socket_, bytes);
  for (std::size_t count = 0; !bytes.empty(); bytes = bytes.subspan(count)) {
    if (SSL_read_ex(ssl_.get(), bytes.data(), bytes.size(), &count) == 1) continue;
    require(SSL_get_error(ssl_.get(), 0) != SSL_ERROR_SSL, "receive");
    return false;
  }
  return true;
}

}  // namespace kontiki::bench

#include "client/connection/raw_socket.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <cerrno>
#include <netdb.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>

namespace kontiki::client {

RawSocket::RawSocket(const env::Address& address, int seconds, const ClientConfig& config)
    : timeout_{seconds, 0} {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) != 0) return;
  for (const addrinfo* one = found; one != nullptr && fd_ < 0; one = one->ai_next) connect(*one);
  ::freeaddrinfo(found);
  if (fd_ >= 0 && config.is_encrypted && !encrypt(address.host, config)) close();
}

RawSocket::~RawSocket() {
  close();
}

void RawSocket::Free::operator()(ssl_st* ssl) const {
  SSL_free(ssl);
}

void RawSocket::connect(const addrinfo& to) {
  fd_ = ::socket(to.ai_family, to.ai_socktype | SOCK_CLOEXEC, to.ai_protocol);
  if (fd_ < 0) return;
  ::setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &timeout_, sizeof timeout_);
  ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &timeout_, sizeof timeout_);
  if (::connect(fd_, to.ai_addr, to.ai_addrlen) != 0) close();
}

void RawSocket::close() {
  ssl_.reset();
  if (fd_ >= 0) ::close(fd_);
  fd_ = -1;
}

// Files that cannot be used have been told by librdkafka, which had them first.
bool RawSocket::encrypt(const std::string& host, const ClientConfig& config) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  &SSL_CTX_free);
  if (context == nullptr) return false;
  SSL_CTX* ctx = context.get();
  const bool has_authorities =
      config.tls.authorities.empty()
          ? SSL_CTX_set_default_verify_paths(ctx) == 1
          : SSL_CTX_load_verify_locations(ctx, config.tls.authorities.c_str(), nullptr) == 1;
  if (!has_authorities) return false;
  // Without one, a key that needs it would ask at the terminal.
  SSL_CTX_set_default_passwd_cb_userdata(ctx, const_cast<char*>(config.tls.key_password.c_str()));
  if (!config.tls.certificate.empty() &&
      (SSL_CTX_use_certificate_chain_file(ctx, config.tls.certificate.c_str()) != 1 ||
       SSL_CTX_use_PrivateKey_file(ctx, config.tls.key.c_str(), SSL_FILETYPE_PEM) != 1))
    return false;
  if (config.tls.checks_certificate) SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, nullptr);
  ssl_.reset(SSL_new(ctx));
  if (ssl_ == nullptr) return false;
  // The name of the certificate is the host's, or one of its addresses.
  X509_VERIFY_PARAM* expected = SSL_get0_param(ssl_.get());
  if (config.tls.checks_host && X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) != 1 &&
      X509_VERIFY_PARAM_set1_host(expected, host.c_str(), host.size()) != 1)
    return false;
  SSL_set_tlsext_host_name(ssl_.get(), host.c_str());
  return SSL_set_fd(ssl_.get(), fd_) == 1 && SSL_connect(ssl_.get()) == 1;
}

bool RawSocket::send(Bytes bytes) {
  while (!bytes.empty()) {
    std::size_t sent = 0;
    if (ssl_ != nullptr) {
      if (SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &sent) != 1) return false;
    } else {
      const ssize_t n = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (n <= 0) return false;
      sent = static_cast<std::size_t>(n);
    }
    bytes = bytes.subspan(sent);
  }
  return true;
}

std::optional<Slice> RawSocket::receive(std::size_t size) {
  Buffer buffer(size);
  for (std::size_t got = 0; got < size;) {
    std::size_t more = 0;
    if (ssl_ != nullptr) {
      errno = 0;
      if (SSL_read_ex(ssl_.get(), buffer.data() + got, size - got, &more) != 1 && errno != EINTR)
        return std::nullopt;
    } else {
      const ssize_t n = ::recv(fd_, buffer.data() + got, size - got, 0);
      if (n < 0 && errno == EINTR) continue;  // after Ctrl-C a command still needs the answer
      if (n <= 0) return std::nullopt;
      more = static_cast<std::size_t>(n);
    }
    got += more;
  }
  return Slice(buffer);
}

}  // namespace kontiki::client

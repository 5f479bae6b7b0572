#include "kafka_tls.h"

#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "toolkit/client_config.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <array>
#include <utility>

namespace kontiki::bench {
namespace {

void require_tls(bool has_succeeded) {
  if (has_succeeded) return;
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  fail(fmt::format("TLS with a broker failed: {}", reason == nullptr ? "the broker ended it" : reason));
}

void feed(SSL& ssl, std::string_view received) {
  std::size_t count = 0;
  require_tls(BIO_write_ex(SSL_get_rbio(&ssl), received.data(), received.size(), &count) == 1);
}

}  // namespace

std::unique_ptr<KafkaTls> KafkaTls::begin(int fd, const std::string& address) {
  const toolkit::ClientConfig& config = toolkit::client_config();
  if (config.logs_in && (!config.is_encrypted || config.login.mechanism != sasl::Mechanism::kPlain))
    fail("KONTIKI_CLIENT_CONFIG: the light client logs in only with SASL_SSL and sasl.mechanism=PLAIN");
  if (!config.is_encrypted) return nullptr;
  static const auto kClient = posix::TlsClient::open(config.tls);
  if (!kClient) fail(kClient.error());
  auto tls = std::make_unique<KafkaTls>(fd, kClient->new_ssl(env::parse_address(address)->host));
  tls->shake_hands();
  if (config.logs_in) tls->log_in();
  return tls;
}

KafkaTls::KafkaTls(int fd, posix::TlsContext::Ssl ssl) : fd_(fd), ssl_(std::move(ssl)) {
  SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_mode(ssl_.get(), SSL_MODE_AUTO_RETRY);
}

// Empties OpenSSL's buffer. The bytes stay in its memory until it writes again.
std::string_view KafkaTls::take_output() const {
  BUF_MEM* buffer = nullptr;
  BIO_get_mem_ptr(SSL_get_wbio(ssl_.get()), &buffer);
  const std::string_view bytes(buffer->data, buffer->length);
  require_tls(BIO_seek(SSL_get_wbio(ssl_.get()), static_cast<long>(bytes.size())) >= 0);
  return bytes;
}

void KafkaTls::shake_hands() {
  for (;;) {
    const int returned = SSL_do_handshake(ssl_.get());
    require_tls(returned == 1 || SSL_get_error(ssl_.get(), returned) == SSL_ERROR_WANT_READ);
    send_text(fd_, take_output());
    if (returned == 1) return;
    std::string received;
    receive_text(fd_, received);
    feed(*ssl_, received);
  }
}

void KafkaTls::log_in() {
  const kafka_client::Credentials& login = toolkit::client_config().login;
  const Slice secret = Slice::copy_of('\0' + login.user + '\0' + login.password);
  auto error = ask<kafka::SaslHandshakeResponse>(kafka::SaslHandshakeRequest{"PLAIN"}, 1).error_code;
  if (error == kafka::ErrorCode::kNone)
    error = ask<kafka::SaslAuthenticateResponse>(kafka::SaslAuthenticateRequest{secret}, 1).error_code;
  if (error != kafka::ErrorCode::kNone)
    fail(fmt::format("cannot log in as {}: {}", login.user, kafka::to_string(error)));
}

std::string_view KafkaTls::encrypt(std::string_view request) {
  std::size_t count = 0;
  require_tls(SSL_write_ex(ssl_.get(), request.data(), request.size(), &count) == 1);
  return take_output();
}

std::optional<Slice> KafkaTls::decrypt(std::string_view received) {
  feed(*ssl_, received);
  std::array<char, 1024> bytes{};
  for (std::size_t count = 0; SSL_read_ex(ssl_.get(), bytes.data(), bytes.size(), &count) == 1;)
    answer_.append(bytes.data(), count);
  require_tls(SSL_get_error(ssl_.get(), 0) == SSL_ERROR_WANT_READ);
  Slice answer = Slice::copy_of(answer_);
  if (!whole_frame(answer)) return std::nullopt;
  answer_.clear();
  return answer;
}

Slice KafkaTls::wait_for_answer() {
  for (;;) {
    std::string received;
    receive_text(fd_, received);
    if (auto answer = decrypt(received)) return std::move(*answer);
  }
}

}  // namespace kontiki::bench

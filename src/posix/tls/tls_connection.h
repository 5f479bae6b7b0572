// TlsConnection: one encrypted stream over another Connection, which it owns.
// Only a little is encrypted ahead of what the network takes; the rest waits as it came.
#pragma once

#include "env/network.h"
#include "posix/tls/handshake_queue.h"
#include "posix/tls/tls_context.h"

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::posix {

struct TlsWire;  // what OpenSSL reads from, and writes to

class TlsConnection : public env::Connection {
 public:
  // `first`: bytes of the stream that have been read already. `handshakes`: null if the handshake need not queue.
  TlsConnection(std::unique_ptr<env::Connection> plain, env::Executor& executor, TlsContext::Ssl ssl,
                const Slice& first = {}, std::shared_ptr<HandshakeQueue> handshakes = nullptr);
  ~TlsConnection() override;

  void read_exactly(std::size_t size, ReadDone done) override { read(size, true, std::move(done)); }
  void read_rest(Buffer into, std::size_t have, ReadDone done) override;
  void read_some(std::size_t size_max, ReadDone done) override { read(size_max, false, std::move(done)); }
  void send(std::vector<Slice> pieces) override;
  std::size_t unsent_bytes() const override { return queued_bytes_ + plain_->unsent_bytes(); }
  void when_unsent_at_most(std::size_t bytes, env::Task done) override;
  void acknowledge_at_once() override { plain_->acknowledge_at_once(); }
  void close() override;
  void abort() override;
  std::uint64_t received_bytes() const override { return plain_->received_bytes(); }
  std::string remote() const override { return plain_->remote(); }
  bool is_encrypted() const override { return true; }
  env::CertificateNames certificate() const override;
  bool may_still_receive() const override { return !over_ && plain_->may_still_receive(); }
  bool has_peer_ended() const override { return over_ || ended_ || plain_->has_peer_ended(); }
  void end_with_reset() override { plain_->end_with_reset(); }
  bool has_dropped_bytes() const override { return has_dropped_bytes_ || plain_->has_dropped_bytes(); }
  std::unique_ptr<env::Connection> move_to(env::Executor& executor) override;

  const std::string& failure() const { return failure_; }  // of TLS itself; empty: none

 private:
  TlsConnection(std::unique_ptr<env::Connection> plain, env::Executor& executor, TlsContext::Ssl ssl,
                std::unique_ptr<TlsWire> wire);

  struct Read {
    std::size_t size;
    bool exact;
    Buffer into;  // allocated when the first bytes are there
    std::size_t have;
    ReadDone done;
  };
  struct Waiter {
    std::size_t bytes;
    env::Task done;
  };

  void read(std::size_t size, bool exact, ReadDone done, Buffer into = {}, std::size_t have = 0);
  void read_on();
  bool decrypt();
  void finish_read(Result<Slice, env::NetworkError> result);
  void write_on();
  std::size_t write_record();
  // Whether both sides have agreed on their keys; goes on with that if not.
  bool is_open();
  bool shake_hands();
  void take_turn();
  // After a call of OpenSSL that did not do what it should: it needs more bytes, or this is the end.
  void needs_more(int returned);
  void ask_for_more();
  void fail();
  void end();
  void flush();
  void post(void (TlsConnection::*what)());

  env::Executor* executor_;
  std::unique_ptr<env::Connection> plain_;
  std::unique_ptr<TlsWire> wire_;  // outlives ssl_
  TlsContext::Ssl ssl_;
  std::shared_ptr<HandshakeQueue> handshakes_;
  bool awaits_turn_ = false;
  bool asking_ = false;            // for more bytes
  bool over_ = false;              // closed here, or failed
  bool ended_ = false;             // nothing more comes in; what is queued may still go out
  bool waiting_ = false;           // for the network to take what is encrypted
  std::size_t empty_records_ = 0;  // that came since the last one with data
  std::size_t unasked_bytes_ = 0;  // that they made us answer
  std::string failure_;
  std::optional<Read> read_;
  std::deque<Slice> queue_;  // not encrypted yet
  std::size_t queued_bytes_ = 0;
  bool has_dropped_bytes_ = false;
  std::vector<Waiter> waiters_;                             // for queue_ to shrink, first of all
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // posted tasks look whether we are
};

}  // namespace kontiki::posix

// Exchange: the handle by which a server's handler reads the body of one request and answers it, in one piece or as a
// stream. A value; used on the server's executor. It may outlive its connection: then writing does nothing, and every
// callback gets its failure at once.
#pragma once

#include "base/result.h"
#include "env/executor.h"
#include "http/message.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace kontiki::http {

class Session;

struct BodyPiece {
  Slice bytes;
  bool is_last = false;
};

enum class Delivery : std::uint8_t {
  kPending,
  kSent,  // the kernel has taken the last byte of the answer
  kCut,   // the connection ended before that
};

class Exchange {
 public:
  using BodyDone = std::move_only_function<void(Result<BodyPiece, Status>)>;
  using SentDone = std::move_only_function<void(bool is_open)>;

  Exchange(std::weak_ptr<Session> session, std::uint64_t number)
      : session_(std::move(session)), number_(number) {}

  // The next bytes of the body, one call at a time: those that came with the head, or up to `bytes_max` new ones. `done`
  // may run at once.
  void read_body(std::size_t bytes_max, BodyDone done) const;
  // Takes the place of read_body() for a body with a length, which the caller has checked. All its rest comes as one piece.
  void read_whole_body(BodyDone done) const;
  // The whole answer. So an Exchange is a Respond.
  void operator()(Response response) const;
  void close_after_answer() const;  // comes before the answer

  // An answer of unknown length: its head, then pieces, then its end.
  void begin_stream(const Response& head) const;
  void write(const Slice& piece) const;
  void end_stream() const;
  std::size_t unsent_bytes() const;
  // Waits until the client has taken all that was written. A client that takes too long is disconnected.
  void when_sent(SentDone done) const;
  // The answer has begun, and the connection has not yet taken its last byte.
  bool is_answering() const;
  // Comes before the answer. The result follows the state of the answer, and may outlive the connection.
  std::shared_ptr<const Delivery> delivery() const;
  // Comes before the end of the answer. Runs `sent` at Delivery::kSent, and destroys it at Delivery::kCut.
  void when_delivered(env::Task sent) const;

  // Runs `gone` if the client closes the connection before the answer ends. The body must have been read. A client
  // that has only ended its sending is not gone.
  void when_gone(env::Task gone) const;

 private:
  std::shared_ptr<Session> session() const;  // null once this request is over

  std::weak_ptr<Session> session_;
  std::uint64_t number_;
};

using Serve = std::function<void(const Request&, Exchange)>;

}  // namespace kontiki::http

// Session: one HTTP connection: reads a request, asks for an answer, sends it, in turn. Owned by its Server; lives on
// the server's executor. Callbacks hold a weak reference, so one that comes late does nothing.
//
// Bounded: one request is served at a time, and its body is read only as fast as the handler takes it. Each wait (for a
// request, a piece of its body, the handler, the client taking the answer) ends after Options::idle_us. A stream may be
// silent for any time.
#pragma once

#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "http/exchange.h"
#include "http/parser.h"

#include <cstdint>
#include <memory>
#include <optional>

namespace kontiki::http {

class Session : public std::enable_shared_from_this<Session> {
 public:
  struct Options {
    std::int64_t idle_us = 60'000'000;
    std::int64_t linger_us = 1'000'000;  // for a refused client to read why
    const env::Clock* clock = nullptr;   // answers have a Date if there is one
  };

  // A connection on its way to another thread, with the request that it has just read.
  struct Moving {
    std::unique_ptr<env::Connection> connection;
    Parser parser;
    Request request;
  };
  struct Exit {
    // Asked for each request, with the bytes behind its head. The session ends if it gets a function, which takes it over.
    using Take = std::move_only_function<void(Moving)>;
    std::move_only_function<Take(const Request&, std::string_view)> choose;
    // A connection cannot move while a read is pending. If this is set, no read begins behind the bytes of a further request.
    bool stays_open = false;
  };

  // `serve` and `executor` outlive the session; `ended` runs once, in a task of its own.
  Session(std::unique_ptr<env::Connection> connection, env::Executor& executor, const Serve& serve,
          const Options& options, env::Task ended);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void set_exit(Exit exit) { exit_ = std::move(exit); }  // before it starts
  void start();
  void start_with(Parser parser, Request request);  // of a connection that has moved
  // Whether it has no request in a handler's hands, so that closing it cancels nothing.
  bool is_idle() const { return state_ != State::kServing && state_ != State::kStreaming; }
  bool is_sending() const { return state_ == State::kSending; }
  Exchange exchange() { return {weak_from_this(), number_}; }  // of its newest request

 private:
  friend class Exchange;
  enum class State : std::uint8_t {
    kWaiting,    // for the head of a request
    kServing,    // the handler has it
    kStreaming,  // and has sent the head of its answer
    kSending,    // the answer is complete
    kLingering,  // the last answer is sent, and the client may still be sending
    kEnded,
  };

  // For the Exchange.
  bool serves(std::uint64_t number) const;
  bool answers(std::uint64_t number) const;
  void read_body(std::optional<std::size_t> bytes_max, Exchange::BodyDone done);  // none: all of it
  void answer(const Response& response);
  void close_after_answer() { keep_alive_ = false; }
  void begin_stream(const Response& head);
  void write(const Slice& piece);
  void end_stream();
  std::size_t unsent_bytes() const { return connection_->unsent_bytes(); }
  void when_sent(Exchange::SentDone done);
  void when_gone(env::Task gone);
  std::shared_ptr<Delivery> delivery();
  void when_delivered(env::Task task) { delivered_ = std::move(task); }

  void read();
  void received(Result<Slice, env::NetworkError> bytes);
  void input_ended();
  void watch_client(std::int64_t after_us);
  void serve_next();
  void serve(Request& request);
  void leave(Exit::Take take, Request request);
  void read_for_end();
  void read_rest_of_body();
  void received_whole_body(std::size_t taken_bytes, Result<Slice, env::NetworkError> body);
  void serve_body();
  void give_body(Slice bytes);
  void skip_body();
  Slice head_of(const Response& response, Framing framing);
  void finish();
  void sent();
  void end_delivery();
  void wait(std::int64_t duration_us);  // (re)starts the timer
  void wait_for_handler();
  void timed_out();
  void end();

  env::Executor& executor_;
  const Serve& serve_;
  const Options options_;
  env::Task ended_;
  Exit exit_;

  std::unique_ptr<env::Connection> connection_;
  Parser parser_;
  env::TimerId timer_ = env::TimerId::kNone;
  env::TimerId watch_ = env::TimerId::kNone;  // for a client that has ended its sending
  State state_ = State::kWaiting;
  bool is_reading_ = false;
  bool has_unread_input_ = false;  // a body or a bad request; closing at once could destroy the answer

  // Of the request that is served.
  std::uint64_t number_ = 0;
  bool keep_alive_ = true;
  bool is_head_ = false;
  bool owes_continue_ = false;
  bool has_begun_head_ = false;                 // its first byte is sent
  std::optional<std::size_t> body_read_bytes_;  // none: all of it
  Framing stream_framing_ = Framing::kChunks;
  Exchange::BodyDone body_done_;
  Exchange::SentDone sent_done_;
  env::Task gone_;
  std::shared_ptr<Delivery> delivery_;  // pending; null unless the handler has asked for it
  env::Task delivered_;
};

}  // namespace kontiki::http

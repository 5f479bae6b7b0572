// Connection: one Kafka client's connection: frames in, answers out in the order of the requests. It reads no
// further while too many of its requests are in service, while the shard's budget for requests is used up,
// while a request of its own waits in the request queue, or while the client does not take its answers. A
// request that is too large or does not parse ends this connection and no other, with one line in the log.
//
// A client that produces one request at a time, all of them to partitions of one other shard, is handed over
// to that shard, where a new Connection goes on with the stream. That saves each request two hand-offs
// between threads. For a client that keeps several under way, two threads are better than one; so they are
// for many clients of one partition, and a shard takes only a few connections from others. Each moves once.
// A connection that is sent back tries again after twice as many requests.
//
// Shared between the ShardBroker's table and, weakly, the replies under way; used only on its shard.
#pragma once

#include "broker/api/permissions.h"
#include "broker/api/reply.h"
#include "broker/connections/authenticator.h"
#include "broker/connections/client_identity.h"
#include "broker/connections/reply_queue.h"
#include "broker/shard/deadlines.h"
#include "env/network.h"
#include "kafka/api.h"
#include "kafka/header.h"
#include "metadata/types.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::kafka {
class ProduceOutline;
}

namespace kontiki::broker {

class ShardContext;
class Throttle;

// A request whose size and API are known.
struct Incoming {
  kafka::ApiKey key{};
  std::int16_t version = 0;
  std::size_t bytes = 0;          // that follow
  std::size_t charge = 0;         // what it may take in memory
  bool is_reserved = false;       // of the shard's budget
  std::size_t skipped_bytes = 0;  // of a request that is too large
};

class Connection final : public ReplySink, public std::enable_shared_from_this<Connection> {
 public:
  // `incoming` is the request whose start was read on another shard, if it comes from there.
  Connection(ShardContext& shard, std::uint64_t id, std::unique_ptr<env::Connection> connection,
             ClientIdentity client, std::optional<Incoming> incoming = std::nullopt);
  ~Connection() override;

  void start();
  // The shard has budget again.
  void budget_freed();
  // Whether the client has not taken its answers for so long that somebody else may have their memory.
  bool is_stalled() const;
  // Whether memory has been taken for a request that the client has begun and does not send.
  bool is_slow() const;
  // Nothing has passed for a second, and the broker owes no answer. A request or an answer may be lost on its way.
  bool may_be_stuck() const;
  // Closes it, and drops what the network has not delivered.
  void abort();
  const std::string& remote() const { return remote_; }
  // Closes the connection if its user no longer exists.
  void users_changed();
  bool is_throttled() const;
  void list(std::vector<ConnectedClient>& into) const;

  // ReplySink
  void answer(std::uint64_t place, std::vector<Slice> pieces) override;
  void when_cut(std::uint64_t place, std::move_only_function<void()> cut) override;
  void close(std::string_view why) override;
  void prefetch(Depth depth) const override;
  bool owes() const override { return owed_ > 0; }
  bool holds_answers() const override;
  metadata::Listener listener() const override { return client_.listener; }

 private:
  // A request that has been read.
  struct Request {
    kafka::RequestHeader header;
    Slice body;
    std::size_t buffer_bytes;  // of what the body is a part of
    std::size_t charge;
  };

  // Until the client has logged in, one small frame at a time is read and answered.
  void read_login();
  void start_login(const Slice& start);
  void login_read(const Slice& rest);
  void answer_login(const Slice& frame);
  void log_in_by_certificate(const Slice& start);
  void logged_in(std::unique_ptr<Authenticator> by);
  void know_user();
  // A login that ends is renewed by ordinary requests, between the others (KIP-368).
  bool renews_login(kafka::ApiKey key) const;
  void renew_login(const Request& request, std::uint64_t place);
  bool is_too_late(kafka::ApiKey key) const;  // the login has ended
  // Reads no more, sends the answers that are owed, and closes the connection.
  void end_login();
  void close_when_answered(std::int64_t latest_us);
  // `place`: none before the first login.
  void refuse_login(Authenticator::Answer refused, std::optional<std::uint64_t> place);
  void send_refusal(Authenticator::Answer refused, std::optional<std::uint64_t> place);
  void after_metadata_check(std::move_only_function<void(bool is_current)> task);  // as the next one
  void after_pause(std::int64_t pause_us, env::Task task);  // unless the connection closes before

  bool may_read() const;
  bool has_place() const;  // for one more request
  void read_next();
  void start_read(const Slice& bytes);
  bool reserve_rest();  // false: the connection waits
  void read_rest();
  void rest_read(const Slice& rest);
  // A Produce request that is too large for the memory is read in pieces, dropped and refused.
  void skip_piece(const Slice& piece);
  void refuse_too_large();
  std::uint64_t begin_service(kafka::ApiKey key, std::size_t charge);  // returns the place of the answer
  // What is wrong with a request that claims to be this; empty if nothing is.
  std::string why_refused(const Incoming& incoming) const;
  // The next five run only if this is true.
  bool meets_quotas() const;
  void use_throttle(const std::string& client_id);
  bool waits_before_reading();  // the rest of incoming_
  void admit_within_quota(Request request);
  void look_at_quota();
  void look_at_quota_in(std::int64_t delay_us);
  void admit(Request request);
  void enqueue(Request request);
  void serve(const Request& request);
  // False if it has put the request off, because the metadata would refuse it.
  bool run_handler(const Request& request, std::uint64_t place, bool may_put_off);
  void serve_after_check(const Request& request, std::uint64_t place);
  // Whether the client waits for nothing, and has taken every answer.
  bool is_quiet() const;
  void count_work(kafka::ApiKey key, std::size_t shard);
  bool should_move(const Incoming& incoming) const;
  void move_to_work(const Incoming& incoming);
  // Counts what the client has yet to take, and stops reading or goes on.
  void count_owed();
  void watch_unsent();
  void report_cut();  // the connection ends
  void watch_idle();
  // Runs a read's outcome if the connection is still there; closes it on an error.
  template <void (Connection::*Then)(const Slice&)>
  env::Connection::ReadDone reader() {
    return [weak = weak_from_this()](Result<Slice, env::NetworkError> bytes) {
      const auto self = weak.lock();
      if (self != nullptr && self->end_read(bytes.has_value())) (*self.*Then)(*bytes);
    };
  }
  bool end_read(bool has_bytes);

  ShardContext& shard_;
  const std::uint64_t id_;
  const std::string remote_;
  ClientIdentity client_;
  CallerRef caller_;      // null if it may do everything
  const bool has_moved_;  // to here, or to another shard that had no room for it, and back
  std::unique_ptr<env::Connection> connection_;  // null once closed

  std::unique_ptr<Authenticator> authenticator_;  // while the client has to log in
  Slice login_start_;                             // of the frame that it waits for, without the size
  std::unique_ptr<Authenticator> renewal_;        // while the client logs in again

  ReplyQueue replies_;
  struct WatchedAnswer {
    std::uint64_t place = 0;
    std::move_only_function<void()> cut;
  };
  std::unique_ptr<WatchedAnswer> watched_answer_;  // null once it may have reached the client
  std::size_t produces_ = 0;                       // of replies_, and not answered yet
  std::size_t produce_bytes_ = 0;                  // that they are charged with
  std::optional<Incoming> incoming_;
  std::unique_ptr<kafka::ProduceOutline> outline_;  // of incoming_, if that is too large
  std::int64_t reserved_us_ = 0;  // when memory was taken for it; meaningful while it is reserved
  bool started_ = false;
  bool reading_ = false;           // a read is under way
  bool starved_ = false;           // waits for budget
  bool congested_ = false;         // waits for the client to take its answers
  std::size_t queued_charge_ = 0;  // of the request that waits in the request queue; 0: none does
  std::size_t held_bytes_ = 0;     // of answers behind one that is not ready
  std::size_t owed_ = 0;           // as the shard has counted it
  bool watching_ = false;          // told when the client takes some of its answers
  std::int64_t progress_us_ = 0;   // when it last did; meaningful while watching_ is set
  std::int64_t active_us_ = 0;     // when a whole request was last read, or an answer sent
  Deadlines::Id idle_ = Deadlines::Id::kNone;

  std::shared_ptr<Throttle> throttle_;  // null while the cluster has no quotas
  std::optional<Request> held_;         // waits for a quota
  bool muted_ = false;                  // a Produce request waits for a quota
  Deadlines::Id quota_timer_ = Deadlines::Id::kNone;

  std::size_t work_shard_ = 0;     // where the last request to produce or fetch was carried out
  std::size_t work_in_a_row_ = 0;  // so many there, each of which found the connection quiet
  bool has_records_ = false;       // it has produced or fetched; until then EndTxn counts as its work
};

}  // namespace kontiki::broker

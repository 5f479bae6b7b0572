// Coordinator: the leader's part of transactions: it gives producers their epochs, and decides when a
// transaction begins, commits and aborts. Volatile; made anew from Transactions when this replica becomes the
// leader. docs/design/groups.md. Owned, beside its Transactions, by the broker's host of the raft
// group; used only on its shard. The time that comes with each call is steady (from any start, never
// back).
//
// Each transactional id has at most one step under way: a command on its way into the log, or a beginning on
// its way to the participants. Requests wait for their turn meanwhile, so each is judged by what is applied.
// One that waits too long is told kConcurrentTransactions, upon which clients try again.
//   a participant is added:  Put(Ongoing, with it) -> it gets the beginning (AddRequest::Way), answer
//   commit or abort:         Put(Prepare...) -> all are told of the end -> answer, a pause -> Put(Complete...)
// So a participant takes a producer's records only while the log here knows of it, and the next leader
// carries out the decision. A commit may put the next transaction into the log in advance (reservation.h).
//
// Requests wait until all participants have logged the last end, so no beginning overtakes it.
//
// The host's part, before any call set_wall_ahead(), and after it:
//   for (Slice& command : take_proposals()) propose it, in order; not the leader any more: step_down()
//   for (Answer& answer : take_answers()) send it
//   for (Telling& telling : take_tellings()) tell the participants, then told()
//   for (Inquiry& inquiry : take_inquiries()) ask the participants; one says yes: found_begun()
//   wake up at next_deadline_ms() and call tick()
// and for each entry, on every replica: transactions.apply(entry); coordinator.applied(entry, now_ms).
#pragma once

#include "base/settled_clock.h"
#include "base/slice.h"
#include "model/entry.h"
#include "transaction/transactions.h"
#include "transaction/types.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::transaction {

struct Config {
  std::int64_t patience_ms = 2'000;  // that a request waits for those before it
  std::int64_t completion_ms = 10;   // before Put(Complete...); a transaction that begins sooner saves it
  std::int64_t id_expiration_ms = 604'800'000;  // transactional.id.expiration.ms; less as they get many
  std::int64_t expiry_interval_ms = 3'600'000;  // between two looks for such ids
};

// An event for participants. A beginning has so much time to reach them. An end is repeated until it does.
struct Telling {
  std::string id;
  TransactionEvent event;
  std::set<LogId> participants;
  std::int64_t patience_ms = kNever;
};

// A question to participants: has the producer begun this transaction there? It is sent once, and may get lost.
struct Inquiry {
  std::string id;
  ProducerId producer = kNoProducer;
  std::uint64_t number = 0;
  std::set<LogId> participants;
};

class Coordinator {
 public:
  Coordinator(const Transactions& transactions, const Config& config)
      : transactions_(transactions), config_(config) {}
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // ---- the lead ----
  // Serves as soon as the entry that opens the term is applied: only then is the applied state the whole log.
  // The log may have lost epochs and transactions of the producers below `lost_below`. The leader aborts their open
  // transactions, and forgets their transactional ids.
  void become_leader(Term term, std::int64_t now_ms, ProducerId lost_below = kNoProducer);
  // Answers kNotCoordinator to all that wait.
  void step_down();
  bool is_serving() const { return serving_; }
  void applied(const Entry& entry, std::int64_t now_ms);

  // ---- requests; each token is answered once, now or later ----
  void ask(RequestToken token, Request request, std::int64_t now_ms);
  // Whether all participants have heard it. Only of this lead: the host drops what an earlier one wanted
  // told.
  void told(const Telling& telling, bool all, std::int64_t now_ms);
  void found_begun(const Inquiry& inquiry, std::int64_t now_ms);

  // The state of an id as its producer knows it. Null for an unknown id.
  const Transaction* find(std::string_view id) const;
  // The state for clients and operators, if the log has a reservation in its place. Null otherwise.
  const Transaction* find_unlogged(std::string_view id) const;

  // ---- time ----
  void set_wall_ahead(const WallAhead& ahead) { wall_ahead_ = ahead; }
  std::int64_t next_deadline_ms() const;  // kNever: none
  void tick(std::int64_t now_ms);

  // ---- effects ----
  std::vector<Slice> take_proposals() { return std::exchange(proposals_, {}); }
  std::vector<Answer> take_answers() { return std::exchange(answers_, {}); }
  std::vector<Telling> take_tellings() { return std::exchange(tellings_, {}); }
  std::vector<Inquiry> take_inquiries() { return std::exchange(inquiries_, {}); }

 private:
  struct Waiting {
    RequestToken token;
    Request request;
    std::int64_t deadline_ms = kNever;
    bool has_written = false;  // for its sake
  };
  // The reservation of an earlier leader, while no participant has said that it was used.
  struct Dormant {
    Transaction shown;
    std::int64_t since_ms = 0;
    std::int64_t ask_ms = kNever;
  };
  // What is known of a transactional id beside the log.
  struct Live {
    enum class Step : std::uint8_t { kIdle, kWriting, kTelling };
    Step step = Step::kIdle;
    std::optional<Waiting> served;      // whose request the step is for; none: nobody's, or it was answered
    std::deque<Waiting> waiting;        // in the order of their coming
    std::set<LogId> begun;              // participants that have heard of the beginning, in this lead
    std::int64_t abort_ms = kNever;     // when the open transaction has lasted too long
    std::int64_t complete_ms = kNever;  // when Put(Complete...) is due
    std::int64_t wake_ms = kNever;      // where timers_ has it
    std::uint64_t ended_number = 0;     // of the newest transaction whose end was sent, in this lead
    bool is_ending = false;             // some participants have not logged that end yet
    bool is_prompt = false;             // the newest transaction began before the one before it was complete
    bool is_lost = false;               // requests wait until the id is forgotten: see become_leader()
    std::optional<Transaction> actual;  // while the log has a reservation of this lead
    std::optional<Transaction> reserving;  // becomes `actual` when the command under way is applied
    std::optional<Dormant> dormant;

    bool is_needed() const;
    std::int64_t deadline_ms() const;
  };
  using AllLive = std::map<std::string, Live, std::less<>>;

  void start_serving(std::int64_t now_ms);
  std::int64_t inherited_abort_ms(const Transaction& known, std::int64_t now_ms) const;
  // The next step of an id, if none is under way; and after each change of what is live.
  void go_on(const std::string& id, std::int64_t now_ms);
  void settle(AllLive::iterator at);

  void carry_on(const std::string& id, Live& live, const Transaction& known, std::int64_t now_ms);
  void forget_lost(const std::string& id, Live& live, const Transaction& known, std::int64_t now_ms);

  // One of these for each request that is served: it answers, or begins a step. If it does neither, the
  // request waits until the participants have logged the last end.
  void serve(const InitRequest& request, Live& live, std::int64_t now_ms);
  void serve(const AddRequest& request, Live& live, std::int64_t now_ms);
  void serve(const EndRequest& request, Live& live, std::int64_t now_ms);
  // kNone, or why the producer may not speak for the id.
  Error check_producer(const std::string& id, ProducerId producer, std::int16_t epoch) const;
  void answer(Live& live, Error error, ProducerId producer = kNoProducer, std::int16_t epoch = -1);
  static void serve_again(Live& live);  // the served request becomes the first that waits

  // beginning.cc
  void add(const AddRequest& request, Live& live, std::int64_t now_ms);
  void use_reservation(const AddRequest& request, Live& live, Transaction open, std::int64_t now_ms);
  void tell_beginning(const AddRequest& request, Live& live);
  // dormant.cc
  void watch_dormant(const std::string& id, Live& live, const Transaction& known, std::int64_t now_ms);
  // ending.cc
  void end_in_version1(const EndRequest& request, Live& live, std::int64_t now_ms);
  void end_in_version2(const EndRequest& request, Live& live, std::int64_t now_ms);
  void repeat_end(const EndRequest& request, Live& live, std::int64_t now_ms);
  void abort(const std::string& id, Live& live, bool keeps_producer, std::int64_t now_ms);
  void complete(const std::string& id, Live& live, std::int64_t now_ms);

  void write(const std::string& id, Live& live, const Command& command);
  void put(const std::string& id, Live& live, Transaction next, std::int64_t now_ms);
  void written(const std::string& id, Live& live);
  void expire_ids(std::int64_t now_ms);

  const Transactions& transactions_;
  const Config config_;
  WallAhead wall_ahead_;
  Term newest_term_;  // that was led
  ProducerId lost_below_ = kNoProducer;
  std::int64_t next_expiry_ms_ = kNever;
  // The rest is empty while not serving.
  std::optional<Term> leader_term_;
  bool serving_ = false;
  AllLive live_;                                           // ids with something under way, or open
  std::set<std::pair<std::int64_t, std::string>> timers_;  // (wake_ms, id)
  std::deque<std::string> in_flight_;  // ids whose commands are on their way, in the order of the log
  std::vector<Slice> proposals_;
  std::vector<Answer> answers_;
  std::vector<Telling> tellings_;
  std::vector<Inquiry> inquiries_;
};

}  // namespace kontiki::transaction

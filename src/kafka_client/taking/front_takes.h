// FrontTakes: of the waiting takes of one client and queue, the oldest waits at the queue's leader. It gets a job in the job's
// own commit, which saves a flush. The others wait at the queue's JobWatch. Owned by Takers, and used on its thread.
//
// Bounded by the takes under way.
#pragma once

#include "kafka_client/client.h"
#include "kafka_client/taking/taken.h"

#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace kontiki::kafka_client {

using QueueOfClient = std::pair<const Client*, QueueName>;

class FrontTakes {
  using Places = std::map<QueueOfClient, Setter<bool>>;  // each with the way to end its wait, or null

 public:
  // `call_up` wakes the oldest take that waits for the place of a queue. False: there is none.
  using CallUp = std::function<bool(const QueueOfClient&)>;
  FrontTakes(const Loop& loop, CallUp call_up) : loop_(loop), call_up_(std::move(call_up)) {}

  // The place at the leader. When a take gives it up, the next one is called up.
  class Place {
   public:
    explicit Place(FrontTakes& owner) : owner_(owner) {}
    ~Place();
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    bool is_held() const { return at_.has_value(); }
    // Gets the place if it is free. A take that was not called up leaves it to an older one.
    void claim(const QueueOfClient& queue, bool is_called_up);

   private:
    FrontTakes& owner_;
    std::optional<Places::iterator> at_;
  };

  // The result of `taking`, whose take holds the place of the queue. None: end_waits() has cancelled it.
  Task<std::optional<Taken>> wait(const QueueOfClient& queue, Task<Taken> taking);
  void end_waits();

 private:
  const Loop& loop_;
  const CallUp call_up_;
  Places places_;
};

}  // namespace kontiki::kafka_client

// AnswerBudget: the memory that a shard has for answers to fetches. Implemented by the shard's Connections.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kontiki::broker {

class AnswerBudget {
 public:
  // Takes up to `bytes`, to be given back when the answer is handed to the connection; 0 if there are too
  // few, or others wait for them. The second half is for clients that have taken their earlier answers (not
  // `is_behind`).
  virtual std::size_t grant(std::size_t bytes, bool is_behind) = 0;
  // Takes bytes that a fetch has read beyond its grant: it gets its first batch whatever the size.
  virtual void overdraw(std::size_t bytes) = 0;
  // False while the budget is overdrawn by a quarter. No fetch may begin to read then.
  virtual bool has_room() = 0;
  virtual void give_back(std::size_t bytes) = 0;
  // The fetch of this number was granted nothing: FetchRun::read() is called when its turn comes.
  virtual void await_grant(std::uint64_t fetch) = 0;
  // Memory for requests is short: nothing should wait for long that does not have to.
  virtual bool crowded() const = 0;

 protected:
  ~AnswerBudget() = default;
};

}  // namespace kontiki::broker

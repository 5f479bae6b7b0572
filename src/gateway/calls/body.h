// Body: reads and unpacks the body of one request, and counts its memory. Owned by the Call.
//
// Memory comes from two budgets: one for the text, and one for the work on it (its parsed form, the records and their
// batch). A request asks for the second in one step, once it knows the text, and then waits for no more. So requests take
// turns, and never wait for each other.
#pragma once

#include "coro/budget.h"
#include "gateway/calls/commons.h"
#include "gateway/calls/inflater.h"
#include "gateway/calls/json_spans.h"
#include "gateway/cluster/imports.h"
#include "http/exchange.h"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::gateway {

// Editors on Windows put it before a file's text.
inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// For all bodies of a gateway.
struct BodyMemory {
  BodyMemory(const Loop& loop, std::size_t bytes, Commons* commons = nullptr);

  const std::size_t body_bytes_max;
  Budget texts;
  Budget work;
};

class Body {
 public:
  // All outlive it.
  Body(const Loop& loop, BodyMemory& memory, const http::Request& request, const http::Exchange& exchange);

  // All of it. It may have `bytes_max` once it is unpacked. One of the next two functions precedes any work on it.
  Task<Slice> whole(std::size_t bytes_max);
  // Counts the values of the whole text, and waits for the memory to work on them. It ends all earlier work.
  Task<> hold_for_all_values(Slice text);
  // Reads only the start of the text, and waits for the memory to work on so many values as that suggests. It returns their
  // number, at which the work must stop. It returns 0, and holds nothing, if the text is short or may have too many.
  Task<std::size_t> hold_for_likely_values(Slice text);
  // The next piece of a stream of JSON objects. The work on the piece before it is over.
  Task<http::BodyPiece> piece();
  // Waits for the memory to work on so many bytes of the stream.
  Task<> hold_for(std::size_t bytes);
  void end_work() { work_hold_.resize(0); }
  void release();
  // The read that waits, and every later one, fails with `problem`.
  void refuse_rest(Problem problem);

 private:
  using Read = Result<http::BodyPiece, http::Status>;

  Outcome<> choose_coding();
  Outcome<> check_size(std::size_t bytes, std::size_t bytes_max) const;
  Task<> hold_text(std::size_t bytes);
  Task<> hold_work(std::size_t bytes);
  Task<http::BodyPiece> next();
  Task<Slice> join_pieces(std::size_t bytes_max);
  Task<http::BodyPiece> receive(
      std::optional<std::size_t> bytes_max);  // none: the whole body, which has a length
  Task<http::BodyPiece> unpack();

  const Loop& loop_;
  BodyMemory& memory_;
  const http::Request& request_;
  const http::Exchange& exchange_;

  Budget::Hold text_hold_;
  Budget::Hold work_hold_;
  std::optional<Inflater> inflater_;
  ValueCount count_;               // of a stream
  std::size_t piece_bytes_;        // to ask for next; it follows the client's pace
  std::size_t piece_objects_ = 0;  // that ended in the last piece
  std::optional<Problem> refusal_;
  Setter<Read> end_read_;  // of the last read
  bool is_received_ = false;
};

}  // namespace kontiki::gateway

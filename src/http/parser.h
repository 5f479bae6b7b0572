// Parser: turns the bytes of one HTTP connection into requests. Boost.Beast reads them; this class adds bounds, and
// refuses what two parties could read as different requests (RFC 9112, sections 2.2, 5.2, 6.3). Pure; owned by a Session.
//
// Bounded: the caller feeds it only while it asks for more.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "http/message.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::http {

// After an error, answer with that status and close: the start of the next request is not known.
class Parser {
 public:
  static constexpr std::size_t kRequestLineBytesMax = 8192;
  static constexpr std::size_t kHeadBytesMax =
      32768;  // request line and fields; browsers send other servers' cookies
  static constexpr std::size_t kFieldsMax = 64;

  Parser();
  ~Parser();
  Parser(Parser&&) noexcept;
  Parser& operator=(Parser&&) noexcept;

  void feed(Bytes bytes);
  // The head of the next request; nothing if more bytes are needed. Requires: !is_inside_body().
  Result<std::optional<Request>, Status> next();
  // Appends the bytes of the body that have come.
  Result<void, Status> take_body(std::string& into);
  // Takes the place of feed() and take_body(), without a copy: returns the part of `bytes` that belongs to the body, and
  // keeps the rest. Returns nothing, and takes nothing, unless the next bytes are those of a body with a length.
  std::optional<Slice> pass_body(const Slice& bytes);
  bool is_inside_body() const { return message_ != nullptr; }
  // That are not taken yet, of a body with a length; else 0.
  std::size_t body_bytes_left() const;
  // Whether part of a request has come, so that the peer owes the rest.
  bool is_inside_request() const { return !unread().empty() || is_inside_body(); }
  std::string_view unread() const { return std::string_view(buffer_).substr(read_); }
  std::size_t unread_bytes() const { return unread().size(); }

 private:
  class Message;

  std::string buffer_;
  std::size_t read_ = 0;              // of buffer_
  std::size_t searched_ = 0;          // of the unread bytes, without finding the end of the head
  std::unique_ptr<Message> message_;  // the request whose body is not complete
};

}  // namespace kontiki::http

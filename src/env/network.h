// Network, Connection, Listener: ordered byte streams between addresses. Every Connection belongs to one
// Executor (its shard); it is used, and its callbacks run, only there. Callbacks never run inside the call
// that started them.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "env/executor.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::env {

enum class NetworkError : std::uint8_t {
  kRefused,
  kUnreachable,
  kClosed,
  kAddressInUse,
  kBadAddress,
  kNotLocal,  // to listen: the address is another machine's
  kTimedOut,
  kDenied
};
const char* to_string(NetworkError error);

struct Address {
  std::string host;
  std::uint16_t port = 0;
  std::string text() const;  // with an IPv6 address in brackets
  friend auto operator<=>(const Address&, const Address&) = default;
};
// "host:port" or "[v6]:port"; else what it must be, to be put after the name of what was given.
Result<Address, std::string> parse_address(std::string_view text);

// The names in a certificate that a trusted authority has signed. Empty if there is none.
struct CertificateNames {
  std::string subject = {};      // as RFC 2253 writes it: "CN=billing,O=Example"
  std::string common_name = {};  // empty unless the subject has exactly one
};

class Connection {
 public:
  virtual ~Connection() = default;  // closes; no callback runs after
  // The bytes are the reader's alone: it may change them.
  using ReadDone = std::move_only_function<void(Result<Slice, NetworkError>)>;
  // Exactly `size` bytes, or kClosed. One read at a time. Cheap for small sizes (the implementation buffers).
  virtual void read_exactly(std::size_t size, ReadDone done) = 0;
  // A read that fills `into` behind its first `have` bytes, and gives all of it. Sockets fill it without a further copy.
  virtual void read_rest(Buffer into, std::size_t have, ReadDone done);
  // Between 1 and `size_max` bytes, as they come.
  virtual void read_some(std::size_t size_max, ReadDone done) = 0;
  // The next `size` bytes, if they are at hand and no read is pending. It saves the task that a read takes.
  virtual std::optional<Slice> take_received(std::size_t /*size*/) { return std::nullopt; }
  // Queues the pieces, in order, without copying them. They begin to leave before any task runs that the
  // shard posts after this call. A failure shows as kClosed at the pending or next read.
  virtual void send(std::vector<Slice> pieces) = 0;
  // Bytes queued and not yet taken by the kernel: for back-pressure.
  virtual std::size_t unsent_bytes() const = 0;
  // Runs `done` once, when unsent_bytes() has fallen to `bytes` or below (at once, in a later task, if it
  // is).
  virtual void when_unsent_at_most(std::size_t bytes, Task done) = 0;
  // From now on it acknowledges what it has received whenever it waits for more, not with the next answer or
  // after a delay: who holds small pieces back until then (Nagle's algorithm, RFC 896) sends its next
  // request.
  virtual void acknowledge_at_once() = 0;
  // These two change only the speed. With a thousand clients, the objects of one leave the processor's cache between
  // its requests. The first loads this object. The second names bytes that are loaded before each callback of a read.
  virtual void prefetch() const {}
  virtual void prefetch_for_reads(Bytes /*reader*/) {}
  // The pending read gets kClosed; nothing further is sent.
  virtual void close() = 0;
  // The same, but the other side is told at once, and not behind the bytes that the network has yet to deliver.
  virtual void abort() { close(); }
  // That have come so far, also of a read that is not done yet: a sign of life.
  virtual std::uint64_t received_bytes() const = 0;
  virtual std::string remote() const = 0;  // "host:port" for log lines
  virtual bool is_encrypted() const { return false; }
  // Of the peer, once something has been read.
  virtual CertificateNames certificate() const { return {}; }
  // After a read has got kClosed: whether the peer has only ended its sending, as TCP allows. A peer that has
  // closed the connection shows only in its refusal of the next bytes, a round trip after they were sent.
  virtual bool may_still_receive() const { return false; }
  // Whether the peer has ended its sending or reset the connection, also while bytes are unread. An end without a
  // reset shows only when all bytes before it have arrived.
  virtual bool has_peer_ended() const { return false; }
  // From now on each end of the connection is a reset, also the end of this process. The peer learns of it at once.
  virtual void end_with_reset() {}
  // Whether a socket has ended before the kernel took all bytes of send(). unsent_bytes() no longer counts them.
  virtual bool has_dropped_bytes() const { return false; }
  // The stream, with all that is buffered, as a connection of `executor`; this one is over. Called here, used
  // there. No read may be pending, and nobody waiting for unsent bytes. An encrypted stream takes along what
  // is unsent only if that is little: an answer or two.
  virtual std::unique_ptr<Connection> move_to(Executor& executor) = 0;
};

class Listener {
 public:
  virtual ~Listener() = default;        // stops accepting
  virtual Address address() const = 0;  // with the real port where 0 was asked for
};

class Network {
 public:
  virtual ~Network() = default;
  using Accept = std::function<void(std::size_t executor, std::unique_ptr<Connection>)>;
  // Accepts connections, spread in turn over `executors`; `accept` runs on the executor with the number it is
  // given.
  virtual Result<std::unique_ptr<Listener>, NetworkError> listen(const Address& address,
                                                                 std::vector<Executor*> executors,
                                                                 Accept accept) = 0;
  // Connects on `executor`, where `done` runs later. Names are resolved here.
  virtual void connect(
      const Address& address, Executor& executor, std::int64_t timeout_us,
      std::move_only_function<void(Result<std::unique_ptr<Connection>, NetworkError>)> done) = 0;
};

}  // namespace kontiki::env

// Sender: the producer of `produce` and `bench`. It bounds the messages that wait, and counts their outcomes. Its
// subclasses carry the messages to one topic. Owned by one command, whose thread it blocks.
#pragma once

#include "commands/sending/send_window.h"
#include "commands/terminal/shared.h"
#include "model/record_batch.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace kontiki::commands {

// Below the default of max.message.bytes, also if compression makes it larger. A larger message is a batch of its own.
inline constexpr std::size_t kPackedBytesMax = 1'000'000;

struct SendOptions {
  std::string brokers = {};
  std::string topic = {};
  std::int16_t acks = -1;
  bool is_idempotent = true;
  std::string compression = "none";
  std::int32_t timeout_ms = 30'000;  // for each message, retries included
  std::int32_t linger_ms = 5;        // for which a batch waits for more messages
};

// `name` is a value of --compression.
Codec codec_of_flag(std::string_view name);

class Sender {
 public:
  struct Failed {
    std::uint64_t count = 0;
    std::set<std::string> reasons;  // the first few
  };

  virtual ~Sender() = default;

  const TopicInfo& topic() const { return topic_; }  // as it was at the start
  virtual Session& session() = 0;                    // for the other requests of the command
  // Copies the record into the queue, and waits while that is full. Partition -1 is any; a timestamp below 1 is now.
  void send(const RecordView& record);
  // Waits for the answers to all records. kNotDelivered if any record so far has failed.
  Outcome<void> flush();
  // A Sender may keep records back, to store them together. These two send them now, or forget them.
  virtual void send_kept() {}
  virtual void drop_kept() {}

  virtual bool is_broken() const = 0;  // no later record can succeed
  std::uint64_t delivered() const { return delivered_; }
  std::uint64_t failures() const;
  // The JSON of `produce` has librdkafka's names for errors.
  const std::map<rd_kafka_resp_err_t, Failed>& failures_by_error() const { return failures_; }

 protected:
  struct Amount {
    std::uint64_t messages = 0;
    std::size_t bytes = 0;

    std::size_t link_bytes() const { return bytes + 8 * messages; }  // about, with the framing of each record
  };

  // `err` shows the progress.
  Sender(TopicInfo topic, const SendOptions& options, std::FILE* err)
      : topic_(std::move(topic)),
        err_(err),
        window_(std::chrono::milliseconds(options.timeout_ms), std::chrono::steady_clock::now()) {}
  // Each message is counted once by each of these, with the same bytes. `reason` may be empty.
  void count_queued(std::size_t bytes);
  void count_outcome(Amount amount, rd_kafka_resp_err_t error, const std::string& reason);

 private:
  virtual void enqueue(const RecordView& record) = 0;
  // Counts the outcomes that have come. It waits at most so long for the first.
  virtual void poll(std::chrono::milliseconds patience) = 0;
  // The same, but no batch waits for more messages.
  virtual void drain(std::chrono::milliseconds patience) = 0;
  // As those of Client.
  virtual bool was_throttled() const = 0;
  virtual std::string refused_login() const = 0;
  virtual std::string out_of_reach() const = 0;

  bool is_full() const;
  Failure not_delivered() const;

  const TopicInfo topic_;
  std::FILE* const err_;
  std::optional<Progress> progress_;
  SendWindow window_;
  Amount waiting_;
  std::uint64_t delivered_ = 0;
  std::map<rd_kafka_resp_err_t, Failed> failures_;
};

}  // namespace kontiki::commands

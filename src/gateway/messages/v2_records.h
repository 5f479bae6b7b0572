// Reads the records of a v2 request of the REST Proxy into an Outbox. It may run on any thread (Call::work_on_body).
#pragma once

#include "gateway/calls/call.h"
#include "gateway/calls/json_spans.h"
#include "gateway/messages/delay.h"
#include "gateway/messages/embedded.h"
#include "gateway/messages/screening.h"
#include "remote/producer.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::gateway {

// The parts of a v2 request that all its records share.
struct V2Request {
  Embedded format = Embedded::kBinary;
  std::optional<std::int64_t> partition = {};
  Delay delay = {};
  std::int64_t now_ms = 0;
};

// Fails if the topic would store a repeat.
Outcome<> check_is_unique(const std::optional<metadata::TopicSettings>& settings);

// Many clients send a whole request again after any status but 200. So a record that the topic can never take keeps the
// others from being written.
class Screening {
 public:
  Screening(std::optional<metadata::TopicSettings> settings, std::int64_t now_ms)
      : settings_(std::move(settings)), now_ms_(now_ms) {}

  void add(const NewRecord& record, bool has_key);
  // A record that passes needs only count_passed(). Any other needs add().
  bool passes(const DirectRecord& record) const {
    return !settings_ ||
           (surely_fits(*settings_, record.written_size()) &&
            !objection_to_fields(*settings_, record.key().has_value(), record.timestamp_ms(), now_ms_));
  }
  void count_passed() { ++count_; }

  const std::optional<metadata::TopicSettings>& settings() const { return settings_; }

  // One for each record; none if all may be sent.
  std::vector<Outcome<Outbox::Written>> refusals() const;

 private:
  const std::optional<metadata::TopicSettings> settings_;
  const std::int64_t now_ms_;
  std::size_t count_ = 0;
  std::map<std::size_t, Problem> refused_;
};

Outcome<> add_v2_records(Call& call, const V2Request& request, std::string_view body, Outbox& outbox,
                         Screening& screening);

// The usual binary record has a value, perhaps a key before it, and nothing else. None if the body begins otherwise.
std::optional<KeyAndValue> first_usual_record(std::string_view body);
// Returns false if the body has anything but usual binary records that the topic takes, or more than `values_max` JSON values.
// `outbox` and `screening` are then of no more use.
bool add_only_usual_records(const V2Request& request, std::string_view body, std::size_t values_max,
                            Outbox& outbox, Screening& screening);

}  // namespace kontiki::gateway

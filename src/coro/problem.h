// Problem: the reason why a request failed, as the HTTP API reports it. A command words it anew. A value.
#pragma once

#include "base/result.h"
#include "kafka/error.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::coro {

// The first three digits are the HTTP status. Where Confluent's REST Proxy has a code for the case, this is the same.
enum class Code : std::int32_t {
  kBadRequest = 40001,
  kTopicExists = 40002,
  kNoSteps = 40003,
  kNotLoggedIn = 40101,
  kForbidden = 40301,
  kTurnedOff = 40302,
  kNoTopic = 40401,
  kNoPartition = 40402,
  kNoConsumer = 40403,
  kNoGroup = 40405,
  kNotFound = 40406,
  kWrongMethod = 40501,
  kWrongFormat = 40601,
  kBodyLate = 40801,
  kSubscribed = 40901,
  kConsumerExists = 40902,
  kConflict = 40903,
  kLockLost = 40904,
  kOtherStep = 40905,
  kSignalRefused = 40906,
  kStepsLost = 40907,
  kOldBroker = 41201,
  kTooLarge = 41301,
  kStepsTooLarge = 41302,
  kWrongMediaType = 41501,
  kBadConsumerSetting = 42204,
  kBadRecords = 42206,
  kTooMany = 42901,
  kKafka = 50002,
  kUnavailable = 50302,
};

struct Problem {
  Problem(Code its_code, std::string its_message, kafka::ErrorCode its_error = kafka::ErrorCode::kNone)
      : code(its_code), message(std::move(its_message)), error(its_error) {}

  Code code;
  std::string message;
  kafka::ErrorCode error;          // kNone: no broker has reported it
  std::string action;              // of check()
  std::string reason;              // the broker's own words, if it gave any
  std::int32_t retry_after_s = 1;  // of kTooMany and kUnavailable

  int status() const { return static_cast<int>(code) / 100; }
  // Whether the same request may succeed a moment later, as after an election.
  bool passes() const;
  // A take has met the bound on the locks of a partition.
  bool is_over_lock_limit() const {
    return code == Code::kTooMany && error == kafka::ErrorCode::kPolicyViolation;
  }
};

template <class T = void>
using Outcome = Result<T, Problem>;

// A failure for `co_await` or `return`.
unexpected<Problem> refuse(Code code, std::string message);
// Turns a broker's error into "Cannot <action>: <reason> (<ERROR>)."
Outcome<> check(kafka::ErrorCode error, std::string_view action, const std::optional<std::string>& reason);
Outcome<> check(kafka::ErrorCode error, std::string_view action);

}  // namespace kontiki::coro

// EndTxn (API key 26): commits or aborts a producer's transaction.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>

namespace kontiki::kafka {

struct EndTxnRequest {
  std::string transactional_id;
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  bool committed = false;

  friend bool operator==(const EndTxnRequest&, const EndTxnRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("transactional_id", transactional_id);
    v("producer_id", producer_id);
    v("producer_epoch", producer_epoch);
    v("committed", committed);
  }
};

struct EndTxnResponse {
  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  // The producer goes on with these.
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;

  friend bool operator==(const EndTxnResponse&, const EndTxnResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("producer_id", producer_id, since(5));
    v("producer_epoch", producer_epoch, since(5));
  }
};

}  // namespace kontiki::kafka

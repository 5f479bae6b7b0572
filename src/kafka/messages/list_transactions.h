// ListTransactions (API key 66): the transactional ids that a broker coordinates.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct ListTransactionsRequest {
  std::vector<std::string> state_filters;
  std::vector<std::int64_t> producer_id_filters;
  std::int64_t duration_filter = -1;                         // ms that it has been open at least; -1: any
  std::optional<std::string> transactional_id_pattern = {};  // a regular expression; null or empty: any

  friend bool operator==(const ListTransactionsRequest&, const ListTransactionsRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("state_filters", state_filters);
    v("producer_id_filters", producer_id_filters);
    v("duration_filter", duration_filter, since(1));
    v("transactional_id_pattern", transactional_id_pattern, since(2));
  }
};

struct ListTransactionsResponse {
  struct Transaction {
    std::string transactional_id;
    std::int64_t producer_id = 0;
    std::string transaction_state;

    friend bool operator==(const Transaction&, const Transaction&) = default;
    template <class V>
    void fields(V& v) {
      v("transactional_id", transactional_id);
      v("producer_id", producer_id);
      v("transaction_state", transaction_state);
    }
  };

  std::int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::kNone;
  std::vector<std::string> unknown_state_filters;
  std::vector<Transaction> transaction_states;

  friend bool operator==(const ListTransactionsResponse&, const ListTransactionsResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("error_code", error_code);
    v("unknown_state_filters", unknown_state_filters);
    v("transaction_states", transaction_states);
  }
};

}  // namespace kontiki::kafka

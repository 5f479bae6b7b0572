// WriteTxnMarkers (API key 27): ends transactions in single partitions.
#pragma once

#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct WriteTxnMarkersRequest {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partition_indexes;

    friend bool operator==(const Topic&, const Topic&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("partition_indexes", partition_indexes);
    }
  };

  struct Marker {
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    bool transaction_result = false;
    std::vector<Topic> topics;
    std::int32_t coordinator_epoch = 0;

    friend bool operator==(const Marker&, const Marker&) = default;
    template <class V>
    void fields(V& v) {
      v("producer_id", producer_id);
      v("producer_epoch", producer_epoch);
      v("transaction_result", transaction_result);
      v("topics", topics);
      v("coordinator_epoch", coordinator_epoch);
    }
  };

  std::vector<Marker> markers;

  friend bool operator==(const WriteTxnMarkersRequest&, const WriteTxnMarkersRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("markers", markers);
  }
};

struct WriteTxnMarkersResponse {
  struct Partition {
    std::int32_t partition_index = 0;
    ErrorCode error_code = ErrorCode::kNone;

    friend bool operator==(const Partition&, const Partition&) = default;
    template <class V>
    void fields(V& v) {
      v("partition_index", partition_index);
      v("error_code", error_code);
    }
  };

  struct Topic {
    std::string name;
    std::vector<Partition> partitions;

    friend bool operator==(const Topic&, const Topic&) = default;
    template <class V>
    void fields(V& v) {
      v("name", name);
      v("partitions", partitions);
    }
  };

  struct Marker {
    std::int64_t producer_id = 0;
    std::vector<Topic> topics;

    friend bool operator==(const Marker&, const Marker&) = default;
    template <class V>
    void fields(V& v) {
      v("producer_id", producer_id);
      v("topics", topics);
    }
  };

  std::vector<Marker> markers;

  friend bool operator==(const WriteTxnMarkersResponse&, const WriteTxnMarkersResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("markers", markers);
  }
};

}  // namespace kontiki::kafka

// InspectSource (Kontiki's API key 32050, version 0): the puller of the broker that gets it asks a mirror's source. Any broker
// takes it. It takes the right to alter the cluster, and kCopyAccess also the right to alter its settings.
#pragma once

#include "base/slice.h"
#include "kafka/api.h"
#include "kafka/error.h"
#include "kafka/field.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka {

struct InspectSourceRequest {
  static constexpr std::int8_t kCheckPromotion = 0;
  static constexpr std::int8_t kTrySettings = 1;
  static constexpr std::int8_t kCopyAccess = 2;  // rules and quotas

  std::int8_t action = kCheckPromotion;
  std::string name = {};
  std::string only = {};        // kCheckPromotion: an expression for topics; empty means all
  bool watches_writers = true;  // kCheckPromotion; that takes a second
  std::string from = {};        // kTrySettings; empty: the stored addresses
  Slice secret = {};            // kTrySettings; the stored one is never used
  bool validate_only = true;    // kCopyAccess
  std::int32_t timeout_ms = 30'000;

  friend bool operator==(const InspectSourceRequest&, const InspectSourceRequest&) = default;
  template <class V>
  void fields(V& v) {
    v("action", action);
    v("name", name);
    v("only", only);
    v("watches_writers", watches_writers);
    v("from", from);
    v("secret", secret);
    v("validate_only", validate_only);
    v("timeout_ms", timeout_ms);
  }
};

struct InspectSourceResponse {
  struct Line {
    static constexpr std::int8_t kBrings = 0;
    static constexpr std::int8_t kWarns = 1;
    static constexpr std::int8_t kBlocks = 2;

    std::int8_t verdict = kBrings;
    std::string kind = {};  // such as "topic" or "group"
    std::string name = {};  // may be empty
    std::string message = {};

    friend bool operator==(const Line&, const Line&) = default;
    template <class V>
    void fields(V& v) {
      v("verdict", verdict);
      v("kind", kind);
      v("name", name);
      v("message", message);
    }
  };

  ErrorCode error_code = ErrorCode::kNone;  // a trouble of the source is a line
  std::string error_message = {};
  std::vector<Line> lines = {};  // by verdict
  std::int64_t omitted_lines = 0;

  friend bool operator==(const InspectSourceResponse&, const InspectSourceResponse&) = default;
  template <class V>
  void fields(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("lines", lines);
    v("omitted_lines", omitted_lines);
  }
};

}  // namespace kontiki::kafka

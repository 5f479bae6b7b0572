// Taker: who asks for jobs, and what it asks of its locks. A take, its verdicts and its locks have one. A value.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki {

struct Taker {
  enum class Kind : std::uint8_t {  // never renumber
    kMember = 0,                    // only its member id names it, as for a share consumer of Kafka
    kHttp = 1,                      // a take through HTTP or SQS
    kTethered = 2,                  // its locks end with a tether
  };
  Kind kind = Kind::kMember;
  bool has_spare_try = false;       // see share/spare_try.h
  bool expects_no_results = false;  // see docs/design/jobs.md
  // kHttp: the worker's name, or empty. kTethered: the member id of the tether.
  std::string name = {};

  // All pages and commands call the worker so. An HTTP take without a name has a random member id.
  std::string worker_name(std::string_view member) const {
    return name.empty() ? std::string(kind == Kind::kHttp ? "http" : member) : name;
  }

  friend auto operator<=>(const Taker&, const Taker&) = default;
};

}  // namespace kontiki

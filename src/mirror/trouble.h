// Trouble: the reason why a mirror or a topic does not go on. A Journal writes each into the log once. Values.
#pragma once

#include "base/rate_limit.h"
#include "mirror/imports.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace kontiki::mirror {

// kafka_client::with_mirror_names() fills in the two names.
inline constexpr std::string_view kSaveTheCopy =
    "The copy may have messages that exist nowhere else. Keep them with "
    "`kontiki mirror promote <mirror> --topics '<topic>' --force`. Or save them with `kontiki backup`; the mirror copies the topic again once the copy is deleted.";

struct Trouble {
  std::string_view state = states::kFailing;
  std::string reason = {};  // whole sentences

  // Then it is the same for all topics.
  bool is_of_source() const {
    return state == states::kSourceAway || state == states::kLoginRefused || state == states::kWrongCluster;
  }
};

// A failure that goes on. An election causes short ones, which nobody needs to see.
struct Setback {
  static constexpr std::int64_t kGraceUs = 3 * kSecondUs;

  Trouble trouble = {};
  std::int64_t since_us = -1;  // -1: there is none
  bool is_shown = false;

  void add(const Trouble& latest, std::int64_t now_us);
  // Until the next try. It grows with the time.
  std::int64_t pause_us(std::int64_t now_us) const;
};

class Journal {
 public:
  Journal(const Loop& loop, std::string mirror) : loop_(loop), mirror_(std::move(mirror)) {}

  // `subject`: "the records of topic orders".
  void raise(const std::string& subject, const Trouble& trouble);
  void clear(const std::string& subject);
  void warn(std::string_view sentence);
  void tell(std::string_view sentence);

 private:
  static constexpr std::size_t kRaisedMax = 100'000;  // beyond, it forgets them all

  const Loop& loop_;
  const std::string mirror_;
  std::map<std::string, std::string_view> raised_;  // the state, by subject
  RateLimit lines_{kSecondUs, 100};
};

}  // namespace kontiki::mirror

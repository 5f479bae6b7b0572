// BrokenFlows: the flows that one redrive does not continue, because the letters of their followers stay. Pure; a part of
// Letters.
#pragma once

#include "kafka/dead_letter.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace kontiki::kafka_client {

class BrokenFlows {
 public:
  // The filter has chosen this letter, or has passed over it.
  void note(const kafka::DeadLetter& letter, const kafka::HeaderTexts& headers, bool is_chosen);
  // The broker has kept so many chosen letters. `why` is about the first.
  void note_kept(std::int64_t count, const std::string& why);

  std::int64_t kept() const { return kept_; }
  // These two give a sentence for the user, which is empty if there is nothing to say.
  std::string kept_text() const;
  std::string left_out_text(const std::string& topic) const;

 private:
  // Each list of batches takes no further name beyond this number.
  static constexpr std::size_t kNamesMax = 100'000;

  std::set<std::string, std::less<>> with_chosen_members_;
  // The filter has passed over followers that have died of these batches.
  std::set<std::string, std::less<>> with_left_followers_;
  std::int64_t kept_ = 0;
  std::string why_kept_;
};

}  // namespace kontiki::kafka_client

// BrokenFlows: the chosen letters of followers that the broker has kept in one redrive. Pure; a part of Letters.
#pragma once

#include <cstdint>
#include <string>

namespace kontiki::kafka_client {

class BrokenFlows {
 public:
  // The broker has kept so many chosen letters. `why` is about the first.
  void note_kept(std::int64_t count, const std::string& why);

  std::int64_t kept() const { return kept_; }
  // This is a sentence for the user, which is empty if there is nothing to say.
  std::string kept_text() const;

 private:
  std::int64_t kept_ = 0;
  std::string why_kept_;
};

}  // namespace kontiki::kafka_client

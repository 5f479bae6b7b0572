// The choice of the source's topics that a mirror, a promotion or a check works on. Values.
#pragma once

#include "mirror/home.h"
#include "mirror/trouble.h"

#include <memory>
#include <string>
#include <vector>

namespace re2 {
class RE2;
}

namespace kontiki::mirror {

// The names that match one expression and not another. An empty expression narrows nothing.
class Scope {
 public:
  Scope() = default;
  Scope(const std::string& only, const std::string& except);
  explicit Scope(const metadata::Mirror& mirror) : Scope(mirror.topics, mirror.exclude) {}

  bool has(const std::string& topic) const;

 private:
  std::shared_ptr<const re2::RE2> only_;
  std::shared_ptr<const re2::RE2> except_;
};

bool is_users_topic(const kafka::MetadataResponse::Topic& listed);
// Whether this very topic of the source was promoted here, by any mirror.
bool has_moved(const View& view, const metadata::Mirror& mirror,
               const kafka::MetadataResponse::Topic& listed);
// Sentences about the mirror's expressions that match nothing, or that leave out a copy.
std::vector<std::string> pattern_warnings(const MirrorView& view, const kafka::MetadataResponse& listing);
// The command that leaves out one more topic. A new expression replaces the present one, so it repeats that.
std::string excluding_command(const metadata::Mirror& mirror);
Trouble taken_name(const metadata::Mirror& mirror);
Trouble topic_made_anew();

}  // namespace kontiki::mirror

#include "metadata/outcomes.h"

#include "base/limits.h"
#include "metadata/fields.h"

#include <utility>

namespace kontiki::metadata {

std::optional<Outcome> Outcomes::find(const Uuid& token) const {
  const auto it = outcomes_.find(token);
  return it == outcomes_.end() ? std::nullopt : std::optional(it->second);
}

void Outcomes::remember(const Uuid& token, const Outcome& outcome) {
  if (token.is_zero()) return;
  tokens_.push_back(token);
  outcomes_.emplace(token, outcome);
  if (tokens_.size() <= limits::kMetadataTokensRemembered) return;
  outcomes_.erase(tokens_.front());
  tokens_.pop_front();
}

void Outcomes::write(ByteWriter& out) const {
  FieldWriter writer(out, MetadataFields{});
  writer(static_cast<std::uint32_t>(tokens_.size()));
  for (const Uuid& token : tokens_) writer(token, outcomes_.at(token));
}

bool Outcomes::read(ByteReader& in) {
  return FieldReader(in, MetadataFields{}).each<std::pair<Uuid, Outcome>>([this](const auto& entry) {
    tokens_.push_back(entry.first);
    return outcomes_.insert(entry).second && tokens_.size() <= limits::kMetadataTokensRemembered;
  });
}

}  // namespace kontiki::metadata

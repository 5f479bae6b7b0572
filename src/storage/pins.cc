#include "storage/pins.h"

#include <algorithm>

namespace kontiki::storage {

std::shared_ptr<Pin> PinTable::add(const std::shared_ptr<Pins>& reader, const Piece& piece) {
  if (piece.generation != generation_) return nullptr;
  std::erase_if(readers_, [&](const auto& known) { return known.expired() || known.lock() == reader; });
  if (readers_.size() >= kReadersMax && !make_room()) return nullptr;
  readers_.push_back(reader);
  auto& pins = reader->pins_;
  if (pins.size() >= kPinsMax) pins.erase(pins.begin());
  return pins.emplace_back(std::make_shared<Pin>(Pin{piece.path, piece.asked}));
}

bool PinTable::make_room() {
  const auto idle = std::ranges::find_if(readers_, [](const std::weak_ptr<Pins>& reader) {
    return std::ranges::all_of(reader.lock()->pins_, [](const auto& pin) { return pin->loaded.has_value(); });
  });
  if (idle == readers_.end()) return false;
  idle->lock()->pins_.clear();
  readers_.erase(idle);
  return true;
}

std::optional<env::DiskResult<std::size_t>> PinTable::read(const std::string& path, std::uint64_t at,
                                                           std::span<std::byte> into, std::size_t bytes_min) {
  for (const auto& known : readers_) {
    const auto reader = known.lock();
    if (reader == nullptr) continue;
    for (const std::shared_ptr<Pin>& pin : reader->pins_) {
      const bool covers = pin->range.at <= at && at + bytes_min <= pin->range.at + pin->range.bytes;
      if (!covers || !pin->loaded || pin->path != path) continue;
      const env::DiskResult<Slice>& loaded = *pin->loaded;
      if (loaded) {
        const Bytes rest = loaded->bytes().subspan(std::min<std::size_t>(at - pin->range.at, loaded->size()));
        const std::size_t count = std::min(rest.size(), into.size());
        copy_bytes(rest.first(count), into.data());
        return env::DiskResult<std::size_t>(count);
      }
      if (pin->range.at != at) continue;  // the device may give these bytes alone
      const env::DiskError error = loaded.error();
      std::erase(reader->pins_, std::shared_ptr(pin));
      return env::DiskResult<std::size_t>(unexpected(error));
    }
  }
  return std::nullopt;
}

void PinTable::forget(std::string_view prefix) {
  ++generation_;
  for (const auto& known : readers_)
    if (const auto reader = known.lock())
      std::erase_if(reader->pins_, [&](const auto& pin) { return pin->path.starts_with(prefix); });
}

}  // namespace kontiki::storage

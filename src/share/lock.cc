#include "share/lock.h"

#include "base/fields.h"
#include "model/member_id.h"

#include <utility>

namespace kontiki::share {
namespace {

struct TakerFields {
  static void fields(auto& io, Is<Taker> auto& self) {
    auto kind = std::to_underlying(self.kind);
    io(kind, self.has_spare_try, self.expects_no_results, self.name);
    if constexpr (kIsRead<decltype(self)>) self.kind = static_cast<Taker::Kind>(kind);
    io.require(self.kind <= Taker::Kind::kTethered);
  }
};

}  // namespace

Lock Lock::of(std::string member, const Taker& taker, std::int32_t ms) {
  Lock lock{std::move(member), ms};
  if (lock.taker() != taker) lock.stated_taker = taker;
  return lock;
}

Taker Lock::taker() const {
  return stated_taker ? *stated_taker : decode_member_id(member).taker;
}

bool Holder::is_encoded_in_id() const {
  return decode_member_id(member).taker == taker;
}

void write(ByteWriter& out, const Taker& taker) {
  write_fields(out, TakerFields{}, taker);
}
bool read(ByteReader& in, Taker& taker) {
  return read_fields(in, TakerFields{}, taker);
}

}  // namespace kontiki::share

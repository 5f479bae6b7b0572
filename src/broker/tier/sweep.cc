#include "broker/tier/sweep.h"

#include "broker/shard/shard_context.h"
#include "model/object_name.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::size_t kSweptAtOnce = 10'000;
constexpr std::size_t kRemovalsAtOnce = 4;

}  // namespace

std::string name_bound_at(const std::string& folder, Offset offset) {
  const std::string name = ObjectName{.first = offset, .end = offset, .id = {}, .previous = {}}.text();
  return folder + name.substr(0, name.find('-'));
}

Sweep::Sweep(ShardContext& shard, std::string folder, std::optional<Offset> start, Done done)
    : Errand(shard, std::move(done)), folder_(std::move(folder)), start_(start) {
  list();
}

void Sweep::list() {
  store().list(
      {folder_, start_ ? name_bound_at(folder_, *start_) : "", kSweptAtOnce}, shard_.executor(),
      lifetime_.guard([this](const Result<std::vector<env::ListedObject>, env::ObjectError>& objects) {
        objects ? listed(*objects) : fail(objects.error());
      }));
}

void Sweep::listed(const std::vector<env::ListedObject>& objects) {
  for (const env::ListedObject& object : objects) {
    const auto path = ObjectPath::parse(object.name);
    if (path && (!start_ || path->name.end <= *start_)) doomed_.push_back(object.name);
  }
  std::ranges::reverse(doomed_);
  lists_again_ = objects.size() == kSweptAtOnce && !doomed_.empty();
  remove_next();
}

void Sweep::remove_next() {
  for (; !error_ && !doomed_.empty() && removing_ < kRemovalsAtOnce; doomed_.pop_back()) {
    ++removing_;
    store().remove(doomed_.back(), shard_.executor(),
                   lifetime_.guard([this](const Result<void, env::ObjectError>& removed) {
                     --removing_;
                     if (removed)
                       ++shard_.metrics().tier.deleted_objects;
                     else
                       error_ = removed.error();
                     remove_next();
                   }));
  }
  if (removing_ > 0) return;
  if (error_) return fail(*error_);
  lists_again_ ? list() : finish(true);
}

}  // namespace kontiki::broker

#include "base/shared_map.h"

#include "base/prng.h"

#include <gtest/gtest.h>

#include <limits>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace kontiki {
namespace {

TEST(SharedMapTest, EachVersionKeepsItsContents) {
  Prng prng(1);
  std::vector<std::uint64_t> keys{0, 15, 16, 255, 256, std::numeric_limits<std::uint64_t>::max()};
  while (keys.size() < 200) keys.push_back(prng.next() >> prng.below(64));
  std::ranges::sort(keys);

  std::vector<std::pair<SharedMap<int>, std::map<std::uint64_t, int>>> versions(1);
  for (int version = 1; version <= 300; ++version) {
    auto model = versions.back().second;
    SharedMap<int>::Changes changes;
    for (std::uint64_t left = prng.below(8); left > 0; --left) {
      // The small keys come first, so that a tree with contents grows.
      const std::uint64_t key = keys[prng.below(std::min<std::size_t>(version, keys.size()))];
      if (prng.below(3) == 0) {
        changes[key] = nullptr;
        model.erase(key);
      } else {
        changes[key] = std::make_shared<const int>(model[key] = version);
      }
    }
    versions.emplace_back(versions.back().first.with(changes), std::move(model));
  }
  for (const auto& [map, model] : versions)
    for (const std::uint64_t key : keys) {
      const int* found = map.find(key);
      ASSERT_EQ(found == nullptr ? 0 : *found, model.contains(key) ? model.at(key) : 0) << key;
    }
}

TEST(SharedMapTest, RemovedKeysGiveTheirMemoryBack) {
  SharedMap<int>::Changes changes{{1, std::make_shared<const int>(1)},
                                  {70'000, std::make_shared<const int>(2)}};
  const std::weak_ptr<const int> value = changes[1];
  auto map = SharedMap<int>().with(changes);
  for (auto& [key, changed] : changes) changed = nullptr;
  map = map.with(changes);
  EXPECT_TRUE(map.empty());
  EXPECT_TRUE(value.expired());
}

}  // namespace
}  // namespace kontiki

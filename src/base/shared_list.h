// SharedList: a vector whose copies share their elements, also between threads. A list that is edited gets elements of
// its own first, and keeps them.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace kontiki {

template <class T>
class SharedList {
 public:
  SharedList() = default;
  explicit SharedList(std::vector<T> all) : shared_(std::make_shared<const std::vector<T>>(std::move(all))) {}

  auto begin() const { return all().begin(); }
  auto end() const { return all().end(); }
  std::size_t size() const { return all().size(); }
  bool empty() const { return all().empty(); }
  const T& front() const { return all().front(); }
  const T& at(std::size_t i) const { return all().at(i); }
  const T& operator[](std::size_t i) const { return all()[i]; }

  // References to elements from before the call are invalid.
  T& edit(std::size_t i) {
    if (shared_) own_ = *std::exchange(shared_, nullptr);
    return own_[i];
  }

  friend bool operator==(const SharedList& a, const SharedList& b) { return a.all() == b.all(); }

 private:
  const std::vector<T>& all() const { return shared_ ? *shared_ : own_; }

  std::shared_ptr<const std::vector<T>> shared_;
  std::vector<T> own_;  // empty while the elements are shared
};

}  // namespace kontiki

// ObjectStore: the objects below one prefix of a bucket. Any shard may call it, and no call blocks. It outlives the broker.
//
// Each `done` runs once, on the given executor. A request that has failed may still be carried out, also much later.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "env/executor.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::env {

struct ObjectError {
  // It is a clause that names the object and the cause.
  std::string message;
  // The bucket has answered that it lacks the object, or these bytes of it.
  bool is_missing = false;
};

struct ListedObject {
  std::string name;
  std::uint64_t bytes = 0;
};

// The first `count_max` names that begin with `start`, in the order of their bytes.
struct ObjectRange {
  std::string start;
  // Unless this is empty, only smaller names are listed.
  std::string before;
  std::size_t count_max = 0;
};

class ObjectStore {
 public:
  template <class T>
  using Done = std::move_only_function<void(Result<T, ObjectError>)>;

  virtual ~ObjectStore() = default;
  // It has the form s3://NAME/PREFIX/. Names are relative to it.
  virtual const std::string& address() const = 0;

  // The object has the parts, one after the other.
  virtual void put(std::string name, std::vector<std::string> parts, Executor& executor, Done<void> done) = 0;
  virtual void get(std::string name, std::uint64_t at, std::size_t bytes, Executor& executor,
                   Done<Slice> done) = 0;
  virtual void list(ObjectRange range, Executor& executor, Done<std::vector<ListedObject>> done) = 0;
  // It is no failure if the object does not exist.
  virtual void remove(std::string name, Executor& executor, Done<void> done) = 0;
};

}  // namespace kontiki::env

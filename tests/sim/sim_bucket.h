// SimBucket: a bucket in memory that all simulated brokers share. It loses answers, hangs, and carries out writes late.
// Owned by a test; the Scheduler and the executors outlive it.
#pragma once

#include "base/prng.h"
#include "env/object_store.h"
#include "sim/scheduler.h"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace kontiki::sim {

class SimBucket final : public env::ObjectStore {
 public:
  // A request that hangs fails after this time, as with the real client.
  static constexpr std::int64_t kHangUs = 100 * kSecond;
  // Each number is the percentage of the requests that meet this fault.
  struct Faults {
    std::uint64_t refused = 0;
    // The request is carried out, but its sender gets an error.
    std::uint64_t lost_answers = 0;
    std::uint64_t hanging = 0;
    // The sender gets an error at once, and the request is carried out `late_us` later.
    std::uint64_t late = 0;
    std::int64_t late_us = 60 * kSecond;
  };

  SimBucket(Scheduler& scheduler, std::uint64_t seed) : scheduler_(scheduler), prng_(seed) {}

  void set_faults(const Faults& faults) { faults_ = faults; }
  // For brokers that start later.
  void set_address(std::string address) { address_ = std::move(address); }
  // A test may change them.
  std::map<std::string, std::string>& objects() { return objects_; }
  // It runs before an object is deleted.
  void on_removal(std::function<void(const std::string& name)> removes) { removes_ = std::move(removes); }
  std::uint64_t requests() const { return requests_; }

  const std::string& address() const override { return address_; }
  void put(std::string name, std::vector<std::string> parts, env::Executor& executor,
           Done<void> done) override;
  void get(std::string name, std::uint64_t at, std::size_t bytes, env::Executor& executor,
           Done<Slice> done) override;
  void list(env::ObjectRange range, env::Executor& executor,
            Done<std::vector<env::ListedObject>> done) override;
  void remove(std::string name, env::Executor& executor, Done<void> done) override;

 private:
  template <class T>
  void serve(std::function<Result<T, env::ObjectError>()> work, env::Executor& executor, Done<T> done);

  Scheduler& scheduler_;
  Prng prng_;
  std::string address_ = "s3://sim/tier/";
  Faults faults_;
  std::map<std::string, std::string> objects_;
  std::function<void(const std::string&)> removes_;
  std::uint64_t requests_ = 0;
};

}  // namespace kontiki::sim

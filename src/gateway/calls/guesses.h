// Guesses: checks passwords, and bounds the wrong ones. Behind a proxy all clients have one address, so wrong passwords
// count for their user only. A program that repeats an old password is one guess, and leaves room for the new one.
// Owned by the Commons; it has no clock of its own.
//
// Bounded: it remembers a second of wrong passwords, by their hashes.
#pragma once

#include "sasl/passwords.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace kontiki::gateway {

class Guesses {
 public:
  // In a second, from one address: different wrong passwords of a user, and repetitions of each.
  static constexpr std::size_t kOfUserMax = 10;
  // An address with more guesses than this goes through a list of users, and gets one guess for each of them.
  static constexpr std::size_t kOfAddressMax = 30;

  enum class Verdict : std::uint8_t { kRight, kWrong, kNotChecked };
  struct Attempt {
    std::string address;
    std::string user;
    std::string password;
  };

  Guesses();
  Verdict check(const Attempt& attempt, const ScramCredentials& credentials, std::int64_t now_us);

 private:
  struct Wrong {
    std::int64_t at_us = 0;
    std::vector<std::string> keys;  // in which it counts
  };
  std::size_t count_of(const std::string& key) const;
  void forget(std::int64_t now_us);

  const std::string secret_;
  sasl::Passwords passwords_;
  std::int64_t passwords_since_us_ = 0;
  std::deque<Wrong> wrongs_;                   // the oldest first
  std::map<std::string, std::size_t> counts_;  // of the keys in wrongs_
};

}  // namespace kontiki::gateway

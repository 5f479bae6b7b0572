#include "gateway/calls/guesses.h"

#include "coro/loop.h"
#include "gateway/cluster/imports.h"
#include "sasl/crypto.h"

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kPasswordsUs = 5 * kMinuteUs;
constexpr std::size_t kGuessSecretBytes = 32;

}  // namespace

Guesses::Guesses() : secret_(sasl::random_bytes(kGuessSecretBytes)) {}

std::size_t Guesses::count_of(const std::string& key) const {
  const auto found = counts_.find(key);
  return found == counts_.end() ? 0 : found->second;
}

void Guesses::forget(std::int64_t now_us) {
  for (; !wrongs_.empty() && now_us - wrongs_.front().at_us > kSecondUs; wrongs_.pop_front())
    for (const std::string& key : wrongs_.front().keys)
      if (--counts_[key] == 0) counts_.erase(key);
  if (now_us - passwords_since_us_ <= kPasswordsUs) return;
  passwords_ = sasl::Passwords();
  passwords_since_us_ = now_us;
}

Guesses::Verdict Guesses::check(const Attempt& attempt, const ScramCredentials& credentials,
                                std::int64_t now_us) {
  forget(now_us);
  const auto code_of = [this](const std::string& text) {
    return sasl::hmac(ScramMechanism::kSha256, secret_, text);
  };
  const std::string of_user = code_of(attempt.address + ' ' + attempt.user);
  std::string guess = of_user;
  for (const auto& [mechanism, credential] : credentials) guess += credential.stored_key;
  const std::string of_guess = code_of(guess + attempt.password);

  Wrong wrong{now_us, {of_guess}};
  if (count_of(of_guess) >= kOfUserMax) return Verdict::kNotChecked;
  if (count_of(of_guess) == 0) {
    if (count_of(of_user) >= (count_of(attempt.address) >= kOfAddressMax ? 1 : kOfUserMax))
      return Verdict::kNotChecked;
    if (passwords_.is_right(attempt.user, credentials, attempt.password)) return Verdict::kRight;
    wrong.keys = {of_guess, of_user, attempt.address};
  }
  for (const std::string& key : wrong.keys) ++counts_[key];
  wrongs_.push_back(std::move(wrong));
  return Verdict::kWrong;
}

}  // namespace kontiki::gateway

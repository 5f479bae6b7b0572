// AlterUserScramCredentials (API key 51): gives users credentials, and takes them away. Any broker takes it;
// all that is asked for one user happens at once or not at all.

#include "kafka/messages/alter_user_scram_credentials.h"

#include "broker/admin/admin_error.h"
#include "broker/api/handlers.h"
#include "broker/api/pending_response.h"
#include "sasl/scram.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::int64_t kAlterUserScramCredentialsTimeoutUs = 30'000'000;  // the request does not say
constexpr std::size_t kChangesMax = 1000;                                 // each costs some hashing

using PendingUsers = PendingResponse<kafka::AlterUserScramCredentialsResponse>::Shared;

AdminResult<ScramMechanism> mechanism_of(std::int8_t number) {
  const auto mechanism = static_cast<ScramMechanism>(number);
  if (mechanism == ScramMechanism::kSha256 || mechanism == ScramMechanism::kSha512) return mechanism;
  return refused(ErrorCode::kUnsupportedSaslMechanism,
                 fmt::format("There is no SCRAM mechanism {}.", number));
}

AdminResult<ScramCredential> credential_of(
    const kafka::AlterUserScramCredentialsRequest::Upsertion& upsertion, ScramMechanism mechanism) {
  if (upsertion.iterations < sasl::kScramIterationsMin || upsertion.iterations > sasl::kScramIterationsMax)
    return refused(ErrorCode::kUnacceptableCredential,
                   fmt::format("The iterations must be from {} to {}.", sasl::kScramIterationsMin,
                               sasl::kScramIterationsMax));
  if (upsertion.salt.empty() || upsertion.salted_password.empty())
    return refused(ErrorCode::kUnacceptableCredential, "The salt or the salted password is empty.");
  return sasl::credential_of(mechanism, upsertion.salted_password.text(), std::string(upsertion.salt.text()),
                             upsertion.iterations);
}

// What is asked for one user, or the first thing that is wrong with it.
struct Plan {
  metadata::SetUserCredentials command;
  std::optional<AdminError> error;

  // Whether the mechanism is one, and was not named before.
  std::optional<ScramMechanism> admit(std::int8_t number) {
    const auto mechanism = mechanism_of(number);
    if (!mechanism) return fail(mechanism.error());
    const bool is_repeated =
        command.set.contains(*mechanism) || std::ranges::count(command.remove, *mechanism) > 0;
    if (is_repeated)
      return fail(
          {ErrorCode::kDuplicateResource, "The request names a mechanism of the user more than once."});
    return *mechanism;
  }
  std::nullopt_t fail(const AdminError& why) {
    if (!error) error = why;
    return std::nullopt;
  }
};

// `given`: the users that the operator gave to this broker.
std::map<std::string, Plan> plans_of(const kafka::AlterUserScramCredentialsRequest& request,
                                     const GivenUsers& given) {
  std::map<std::string, Plan> plans;
  for (const auto& deletion : request.deletions) {
    Plan& plan = plans[deletion.name];
    if (const auto mechanism = plan.admit(deletion.mechanism)) plan.command.remove.push_back(*mechanism);
  }
  for (const auto& upsertion : request.upsertions) {
    Plan& plan = plans[upsertion.name];
    if (given.contains(upsertion.name))
      plan.fail({ErrorCode::kUnacceptableCredential,
                 "The user is in the --users file of the broker; change it there."});
    const auto mechanism = plan.admit(upsertion.mechanism);
    if (!mechanism) continue;
    auto credential = credential_of(upsertion, *mechanism);
    if (credential)
      plan.command.set[*mechanism] = std::move(*credential);
    else
      plan.fail(credential.error());
  }
  return plans;
}

void submit(const PendingUsers& run, std::size_t place, metadata::SetUserCredentials command) {
  run->add_part();
  run->shard.submit(std::move(command), kAlterUserScramCredentialsTimeoutUs,
                    [run, place](const SubmitResult& result) {
                      auto error = explain(result, ClusterLimit::kUsers);
                      auto& answer = run->response.results[place];
                      answer.error_code = error.code;
                      if (error.code != ErrorCode::kNone) answer.error_message = std::move(error.message);
                      run->part_done();
                    });
}

}  // namespace

void handle(const RequestContext& context, kafka::AlterUserScramCredentialsRequest request,
            Respond<kafka::AlterUserScramCredentialsResponse> respond) {
  if (const std::size_t count = request.deletions.size() + request.upsertions.size(); count > kChangesMax)
    return respond.close(fmt::format("the request changes {} users; the limit is {}", count, kChangesMax));
  const auto run = pending_response(context.shard, std::move(respond));
  auto plans = plans_of(request, context.shard.given_users());
  for (const auto& [name, plan] : plans) {
    auto& result = run->response.results.emplace_back();
    result.user = name;
    if (!plan.error) continue;
    result.error_code = plan.error->code;
    result.error_message = plan.error->message;
  }
  std::size_t place = 0;
  for (auto& [name, plan] : plans) {
    plan.command.user = name;
    if (!plan.error) submit(run, place, std::move(plan.command));
    ++place;
  }
  run->part_done();
}

}  // namespace kontiki::broker

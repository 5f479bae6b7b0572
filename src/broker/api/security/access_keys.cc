// AccessKeys (API key 32010): lists, adds and deletes the keys with which users sign requests. Any broker takes it.

#include "kafka/messages/access_keys.h"

#include "broker/admin/admin_error.h"
#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kAccessKeysTimeoutUs = 30'000'000;  // the request does not say

bool has_letters_and_digits(std::string_view text, std::size_t count_min) {
  return text.size() >= count_min && text.size() <= 128 &&
         std::ranges::all_of(text, [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; });
}

AdminResult<metadata::SetAccessKey> change_of(ShardContext& shard, const kafka::AccessKeysRequest& request) {
  using enum kafka::ErrorCode;
  if (request.action == kafka::AccessKeysRequest::kDelete) return metadata::SetAccessKey{request.id};
  if (request.action != kafka::AccessKeysRequest::kAdd)
    return refused(kInvalidRequest, fmt::format("There is no action {}.", request.action));
  if (!has_letters_and_digits(request.id, 16) || !has_letters_and_digits(request.secret, 32))
    return refused(kUnacceptableCredential,
                   "An id has 16 to 128 letters and digits, and a secret has 32 to 128 of them.");
  if (shard.credentials_of(request.user) == nullptr)
    return refused(kResourceNotFound, "There is no such user. Add it first, with `kontiki user add`.");
  return metadata::SetAccessKey{request.id,
                                metadata::AccessKey{request.user, request.secret, shard.clock().wall_ms()}};
}

}  // namespace

void handle(const RequestContext& context, kafka::AccessKeysRequest request,
            Respond<kafka::AccessKeysResponse> respond) {
  ShardContext& shard = context.shard;
  if (request.action == kafka::AccessKeysRequest::kList) {
    kafka::AccessKeysResponse response;
    for (const auto& [id, key] : shard.cluster().access_keys())
      if (request.user.empty() || request.user == key.user)
        response.keys.push_back({id, key.user, key.created_ms});
    return respond(response);
  }
  auto answer = [&shard, respond = std::move(respond)](const AdminError& error) mutable {
    shard.count_error(error.code);
    respond(kafka::AccessKeysResponse{error.code, error.message});
  };
  auto change = change_of(shard, request);
  if (!change) return answer(change.error());
  shard.submit(std::move(*change), kAccessKeysTimeoutUs,
               [answer = std::move(answer)](const SubmitResult& result) mutable {
                 AdminError error = explain(result, ClusterLimit::kAccessKeys);
                 if (error.code == kafka::ErrorCode::kResourceNotFound)
                   error.message = "There is no such key.";
                 answer(error);
               });
}

}  // namespace kontiki::broker

// Fault: an error by Amazon's name, because SQS's clients decide by the name and the status. Pure.
#pragma once

#include "gateway/cluster/imports.h"

#include <cstdint>
#include <string>
#include <string_view>

// F(name, status, code in forms)
#define KONTIKI_SQS_FAULTS(F)                                                                 \
  F(AccessDenied, 403, "AccessDenied")                                                        \
  F(BatchEntryIdsNotDistinct, 400, "AWS.SimpleQueueService.BatchEntryIdsNotDistinct")         \
  F(BatchRequestTooLong, 400, "AWS.SimpleQueueService.BatchRequestTooLong")                   \
  F(EmptyBatchRequest, 400, "AWS.SimpleQueueService.EmptyBatchRequest")                       \
  F(IncompleteSignature, 400, "IncompleteSignature")                                          \
  F(InternalFailure, 500, "InternalFailure")                                                  \
  F(InvalidAction, 400, "InvalidAction")                                                      \
  F(InvalidAttributeName, 400, "InvalidAttributeName")                                        \
  F(InvalidAttributeValue, 400, "InvalidAttributeValue")                                      \
  F(InvalidBatchEntryId, 400, "AWS.SimpleQueueService.InvalidBatchEntryId")                   \
  F(InvalidClientTokenId, 403, "InvalidClientTokenId")                                        \
  F(InvalidMessageContents, 400, "InvalidMessageContents")                                    \
  F(InvalidParameterValue, 400, "InvalidParameterValue")                                      \
  F(MalformedQueryString, 400, "MalformedQueryString")                                        \
  F(MessageNotInflight, 400, "AWS.SimpleQueueService.MessageNotInflight")                     \
  F(MissingAction, 400, "MissingAction")                                                      \
  F(MissingAuthenticationToken, 403, "MissingAuthenticationToken")                            \
  F(MissingParameter, 400, "MissingParameter")                                                \
  F(OverLimit, 403, "OverLimit")                                                              \
  F(QueueDoesNotExist, 400, "AWS.SimpleQueueService.NonExistentQueue")                        \
  F(QueueNameExists, 400, "QueueAlreadyExists")                                               \
  F(ReceiptHandleIsInvalid, 404, "ReceiptHandleIsInvalid")                                    \
  F(RequestTimeout, 408, "RequestTimeout")                                                    \
  F(ResourceNotFoundException, 404, "ResourceNotFoundException")                              \
  F(ServiceUnavailable, 503, "ServiceUnavailable")                                            \
  F(SignatureDoesNotMatch, 403, "SignatureDoesNotMatch")                                      \
  F(TooManyEntriesInBatchRequest, 400, "AWS.SimpleQueueService.TooManyEntriesInBatchRequest") \
  F(UnsupportedOperation, 400, "AWS.SimpleQueueService.UnsupportedOperation")

namespace kontiki::gateway::sqs {

enum class Fault : std::uint8_t {
#define KONTIKI_SQS_FAULT(name, ...) k##name,
  KONTIKI_SQS_FAULTS(KONTIKI_SQS_FAULT)
#undef KONTIKI_SQS_FAULT
};

struct FaultInfo {
  std::string_view name;
  int status;
  std::string_view code;

  bool is_of_sender() const { return status < 500; }
};

// A failure for `co_await` or `return`. The Problem's code carries the fault.
unexpected<Problem> fault(Fault which, std::string message);
unexpected<Problem> invalid(std::string message);  // kInvalidParameterValue
// Also for a Problem of the gateway or of a broker.
Fault fault_of(const Problem& problem);
const FaultInfo& info_of(Fault which);

// A user's text in quotes, cut to a length that fits a message.
std::string quoted_text(std::string_view text);

}  // namespace kontiki::gateway::sqs

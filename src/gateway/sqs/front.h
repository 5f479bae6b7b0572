// Front: Amazon SQS's protocol on the HTTP port. It checks a request's signature, reads its call in either encoding, and
// writes the answer in the same one. docs/build/sqs.md has the rules. Owned by the Gateway.
#pragma once

#include "gateway/calls/access.h"
#include "gateway/sqs/actions.h"
#include "gateway/sqs/form.h"
#include "gateway/sqs/move_tasks.h"
#include "gateway/sqs/signature.h"
#include "gateway/sqs/unenforced.h"

#include <string>

namespace kontiki::gateway::sqs {

// Whether a request is one of SQS. No route and no page takes such a request.
bool is_request(const http::Request& request);
Answer refusal(const Call& call, const Problem& problem);

class Front {
 public:
  Front(Services& services, Access& access, kafka_client::Takers& takers)
      : services_(services), access_(access), takers_(takers), unenforced_(services) {}

  void begin() { unenforced_.begin(); }  // once the broker is open

  // Reads the body, and gives the call its Login and its Client.
  Task<Request> admit(Call& call);
  static Task<Answer> answer(Request& request);

 private:
  // It notes the base URL that the client has signed.
  Task<std::string> signed_body(Request& request, const Signature& signature, const Form& query);
  Task<> refuse_login(const Call& call, const Signature& signature, const Problem& problem);

  Services& services_;
  Access& access_;
  kafka_client::Takers& takers_;
  MoveTasks move_tasks_;
  Unenforced unenforced_;
};

}  // namespace kontiki::gateway::sqs

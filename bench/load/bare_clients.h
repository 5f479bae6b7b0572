// BareClients: the producers of one bare broker. One thread waits for all of them, and takes their requests in turns.
#pragma once

#include "bare_answers.h"

#include <memory>
#include <string>
#include <vector>

namespace kontiki::bench {

class BareClients {
 public:
  struct Client;
  // Holds the connection open. Any thread may send it.
  struct Reply {
    std::shared_ptr<const Client> client;
    std::string frames;
    void send() const;
  };
  struct Turn {
    std::string produced;        // the requests that must be replicated
    std::vector<Reply> replies;  // leave after that
  };

  BareClients(int listener, const BareAnswers& answers) : listener_(listener), answers_(answers) {}

  // Blocks until a client connects or sends.
  Turn next_turn();

 private:
  bool receive(const std::shared_ptr<Client>& client, Turn& turn);

  const int listener_;
  const BareAnswers answers_;
  std::vector<std::shared_ptr<Client>> clients_;
  Buffer input_{2U << 20};
};

}  // namespace kontiki::bench

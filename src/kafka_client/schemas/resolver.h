// SchemaResolver: follows references, and parses schemas with them. It lives for one request or command, and reads each
// referenced version once. Arguments outlive the Tasks.
#pragma once

#include "coro/aside.h"
#include "kafka_client/schemas/requests.h"
#include "schema/schema.h"

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

class SchemaResolver {
 public:
  // Without `run_aside`, the loop's own thread parses and compares.
  explicit SchemaResolver(Client& client, coro::RunAside run_aside = {})
      : client_(client), run_aside_(std::move(run_aside)) {}

  Client& client() const { return client_; }
  // References find these versions before the ones of the cluster.
  void prefer(const SchemaSet& set);
  Task<FoundSchema> target_of(const SchemaReference& reference);
  Task<schema::Source> source_of(const std::string& type, const std::string& text,
                                 const std::vector<SchemaReference>& references);
  Task<schema::Source> source_of(const StoredSchema& stored);
  // Parses, and then calls `use`, perhaps on another thread.
  using Use = std::function<Outcome<>(const schema::Parsed&)>;
  Task<> parse(const schema::Source& source, schema::Age age, const Use& use);
  Task<> parse(const StoredSchema& stored, const Use& use);

 private:
  Client& client_;
  const coro::RunAside run_aside_;
  std::map<SchemaSet::Place, FoundSchema> targets_;  // packed; as large as the registry at most
};

}  // namespace kontiki::kafka_client

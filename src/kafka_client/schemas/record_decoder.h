// RecordDecoder: turns records into JSON by the schemas of the cluster's registry. It keeps the schemas that it has
// fetched, so it belongs to one user: a command, a search or a stream. It and all arguments outlive its Tasks.
#pragma once

#include "coro/aside.h"
#include "kafka_client/client.h"
#include "records/decoded.h"
#include "schema/schema.h"

#include <deque>
#include <map>
#include <span>

namespace kontiki::kafka_client {

// The 4 bytes of the id or the 16 of the GUID by which a key or a value names its schema. Empty if it names none.
std::string_view schema_mark_of(const records::RecordView& record, bool is_key);

class RecordDecoder {
 public:
  // If the registry does not answer, either the Task fails, or the records get that as their error.
  enum class OnOutage : std::uint8_t { kFail, kNote };

  // Parsing and decoding use `run_aside` unless it is empty.
  RecordDecoder(Client& client, OnOutage on_outage, coro::RunAside run_aside = {})
      : client_(client), on_outage_(on_outage), run_aside_(std::move(run_aside)) {}

  // Decodes the first of `views`, and goes on until it has made about 1 MiB or needs another schema.
  Task<std::deque<records::Decoded>> decode_some(std::span<const records::RecordView> views);

 private:
  struct Fetched {
    std::string name;
    Result<schema::Parsed, std::string> parsed;
    std::int64_t until_us = INT64_MAX;
  };
  struct Piece;
  using FetchedRef = std::shared_ptr<const Fetched>;

  FetchedRef kept(std::string_view mark) const;
  Task<FetchedRef> fetch(std::string_view mark);
  Task<> work_on(const std::function<Outcome<>()>& work);

  Client& client_;
  const OnOutage on_outage_;
  const coro::RunAside run_aside_;
  FetchedRef outage_;  // while it is fresh, other schemas fail at once
  std::map<std::string, FetchedRef, std::less<>>
      kept_;                    // by the bytes of an id or a GUID; emptied when it is full
  std::size_t kept_bytes_ = 0;  // of their texts
};

}  // namespace kontiki::kafka_client

// EntryCopiesCall: a replica with damage asks another member of its log for sound copies of entries.
// multiraft/repair/entry_copies.h describes the fields.
#pragma once

#include "broker/cluster/peer_call.h"
#include "multiraft/repair/entry_copies.h"

namespace kontiki::broker {

template <>
struct FieldsOf<Entry> {
  static void fields(auto& io, auto& self) {
    auto& header = self.header;
    io(header.index, header.term, header.base_offset, header.offset_count, header.max_timestamp, header.kind,
       self.payload);
  }
};

struct EntryCopiesCall {
  static constexpr PeerCall kKind = PeerCall::kEntryCopies;
  static constexpr bool kIsForAnyShard = true;
  struct Answer {
    multiraft::CopiesAnswer copies = {};
    static void fields(auto& io, auto& self) {
      auto& copies = self.copies;
      io(copies.state, copies.compacts, copies.is_held, copies.is_proven, copies.reached, copies.entries);
    }
    bool is_valid() const;
  };
  LogId partition = {};  // or the metadata's log
  Index first = {};
  Index last = {};
  bool wants_proof = false;
  static void fields(auto& io, auto& self) { io(self.partition, self.first, self.last, self.wants_proof); }
};
void serve(ShardContext& at, EntryCopiesCall call, CallDone<EntryCopiesCall> done);

// Sends the requests of this shard's replicas.
multiraft::CopySource copy_source_of(ShardContext& shard);

}  // namespace kontiki::broker

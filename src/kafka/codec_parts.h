// Divides the codecs of api.h between hot_codecs.cc and cold_codecs.cc. The cold ones are optimised lightly.
#pragma once

#include "kafka/all_messages.h"
#include "kafka/codec_define.h"

// The requests that a loaded broker gets all the time.
#define KONTIKI_KAFKA_IS_HOT_Produce
#define KONTIKI_KAFKA_IS_HOT_Fetch
#define KONTIKI_KAFKA_IS_HOT_Metadata
#define KONTIKI_KAFKA_IS_HOT_OffsetCommit
#define KONTIKI_KAFKA_IS_HOT_Heartbeat
#define KONTIKI_KAFKA_IS_HOT_ConsumerGroupHeartbeat
#define KONTIKI_KAFKA_IS_HOT_ShareGroupHeartbeat
#define KONTIKI_KAFKA_IS_HOT_ShareFetch
#define KONTIKI_KAFKA_IS_HOT_ShareAcknowledge
#define KONTIKI_KAFKA_IS_HOT_TakeJobs
#define KONTIKI_KAFKA_IS_HOT_SettleJobs
#define KONTIKI_KAFKA_IS_HOT_AddPartitionsToTxn
#define KONTIKI_KAFKA_IS_HOT_EndTxn
#define KONTIKI_KAFKA_IS_HOT_CopyRecords

// KONTIKI_KAFKA_CHOOSE expands to `hot` if the list above has the name, and else to `cold`.
#define KONTIKI_KAFKA_FIRST(first, ...) first
#define KONTIKI_KAFKA_IF_EMPTY(yes, no, ...) KONTIKI_KAFKA_FIRST(__VA_OPT__(no, ) yes)
#define KONTIKI_KAFKA_CHOOSE(name, hot, cold) KONTIKI_KAFKA_IF_EMPTY(hot, cold, KONTIKI_KAFKA_IS_HOT_##name)

#define KONTIKI_KAFKA_SKIP_CODEC(name)
#define KONTIKI_KAFKA_DEFINE_CODEC(name)                                                                     \
  KONTIKI_KAFKA_DEFINE_MESSAGE(name##Request)                                                                \
  KONTIKI_KAFKA_DEFINE_MESSAGE(name##Response)                                                               \
  template std::vector<Slice> encode_request<name##Request>(std::int32_t, const std::optional<std::string>&, \
                                                            const name##Request&, std::int16_t);             \
  template std::vector<Slice> encode_response<name##Response>(std::int32_t, const name##Response&,           \
                                                              std::int16_t);                                 \
  template CheckedFrame try_encode_request<name##Request>(std::int32_t, const std::optional<std::string>&,   \
                                                          const name##Request&, std::int16_t);               \
  template CheckedFrame try_encode_response<name##Response>(std::int32_t, const name##Response&,             \
                                                            std::int16_t);

#include "kafka/messages/write_txn_markers.h"

#include "kafka/codec_define.h"

KONTIKI_KAFKA_DEFINE_CODEC(WriteTxnMarkers)

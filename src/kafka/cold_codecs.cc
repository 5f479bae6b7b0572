// Compiles the codecs of the rare requests and their responses.
#include "kafka/codec_parts.h"

namespace kontiki::kafka {

#define KONTIKI_KAFKA_API(key, name, ...) \
  KONTIKI_KAFKA_CHOOSE(name, KONTIKI_KAFKA_SKIP_CODEC, KONTIKI_KAFKA_DEFINE_CODEC)(name)
KONTIKI_KAFKA_APIS(KONTIKI_KAFKA_API)
#undef KONTIKI_KAFKA_API

}  // namespace kontiki::kafka

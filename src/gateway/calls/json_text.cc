#include "gateway/calls/json_text.h"

#include "base/utf8.h"

#include <boost/json/serialize.hpp>

namespace kontiki::gateway {

std::string json_text(const boost::json::value& value) {
  return as_utf8(boost::json::serialize(value));
}

}  // namespace kontiki::gateway

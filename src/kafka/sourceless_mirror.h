// `kontiki restore --bucket` fills a topic as the copy of a mirror that has no source. The metadata wants an address for each
// mirror, so such a mirror has this one. No puller works for it.
#pragma once

#include <string_view>

namespace kontiki::kafka {

inline constexpr std::string_view kNoMirrorSource = "no-source.invalid:1";
inline constexpr std::string_view kRestoreMirrorPrefix = "restore-";

}  // namespace kontiki::kafka

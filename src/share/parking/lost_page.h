// A page can be lost with its entry, if `kontiki recover` goes on from a damaged copy. Its jobs then come back from their
// records, without their tries and back-offs. Pure.
#pragma once

#include "share/change.h"
#include "share/offset_bitmap.h"

#include <string>

namespace kontiki::share {

// `elsewhere` has the live rows of all readable pages, as far as they lie among the offsets of this one. If lost pages
// overlap, a change may bring back only some jobs, and leave the page for the next one. The index has to be made anew.
Change without_page(const std::string& group, const Window& window, Index page,
                    const OffsetBitmap& elsewhere);

}  // namespace kontiki::share

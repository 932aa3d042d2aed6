// SPDX-License-Identifier: Apache-2.0
// Lists and watches, written while they are sent.
//
// A list holds pointers to its items. A watch holds only its place among the catalogue's events. So
// a slow client costs one piece of text, and gets 410 when its place is gone.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/api/selector.h"
#include "server/http/message.h"
#include "server/routes/event_texts.h"
#include "server/views/survey.h"

namespace tessera::server {

/// What is shown of which items.
struct View {
  const live::ApiKind* kind = nullptr;
  std::string api_version;
  api::Selector selector = {};
  bool table = false;
  bool whole_rows = false;  // the rows of a table hold whole objects
  Summaries reasons = {};   // for a table of Workloads

  /// One item alone. `version`: in place of its own; 0: none.
  std::string text(const api::Item& item, std::uint64_t version = 0) const;
};

/// At most `limit` of the items that match; 0: all. If more may follow, it ends with a token.
std::shared_ptr<http::Stream> list_stream(View view, WatchCache::Page page, std::uint64_t limit);
/// Reads a token into `after` and `version`. False: it is none.
bool read_continue_token(const std::string& token, WatchCache::Range& range);

struct WatchOptions {
  WatchCache::Page start;              // its items come first, as ADDED
  bool marks_start = false;            // a bookmark follows them (sendInitialEvents)
  bool bookmarks = false;              // one comes before the end
  std::int64_t until = INT64_MAX;      // of the steady clock
  std::size_t buffer_bytes = 0;        // of changes that may wait for a client who does not read
  std::function<bool()> allowed = {};  // the watch ends when this is false
  std::shared_ptr<EventTexts> texts = {};  // All open watches share it, so it also counts them.
  /// A table needs this, which is Service::judge().
  std::function<void(std::function<void(api::Answer<Summaries>)>)> judge = {};
};
/// `catalogue` outlives the stream.
std::shared_ptr<http::Stream> watch_stream(View view, const WatchCache& catalogue,
                                           WatchOptions options);

/// 410
std::unexpected<api::ApiError> expired(std::uint64_t version);

}  // namespace tessera::server

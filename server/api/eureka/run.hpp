#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "server/api/eureka/entry_out.hpp"
#include "server/api/eureka/form.hpp"
#include "server/core/values/view.hpp"

// A run is a sequence of encoded instances, the unit in which bodies are cached and shared. It has neither the
// beginning of its first application nor the end of its last one. So a document consists of runs with a few bytes
// between them (see document.hpp), and no run is copied.
namespace muster::api::eureka {

struct Run {
  std::string bytes;      ///< plain, or raw deflate blocks up to a full flush
  std::uint32_t crc = 0;  ///< CRC-32 of the plain bytes; set only if compressed
  std::size_t plain_size = 0;
};
using RunPtr = std::shared_ptr<const Run>;

/// Makes a run of any part of a document.
RunPtr run_of_text(std::string_view plain, Form form);

/// The run of a whole segment, from its cache if possible. Safe on any thread.
RunPtr run_of(const core::Segment& segment, EntryWriter& writer, Form form);

/// Whether the run of the segment is cached.
bool is_cached(const core::Segment& segment, Form form);

/// Closes the current application and opens `app_after`.
void write_border(std::string& out, std::string_view app_after, Format format);

}  // namespace muster::api::eureka

#include "server/api/eureka/run.hpp"

#include <libdeflate.h>
#include <zlib.h>

#include <stdexcept>

#include "server/api/http/content.hpp"

namespace muster::api::eureka {
namespace {

namespace dialect = muster::eureka;

/// A raw deflate stream that is reset between runs. One per thread, since its tables take some hundred kilobytes. It
/// uses zlib because libdeflate cannot end a block without ending the stream.
class RawDeflate {
 public:
  explicit RawDeflate(int level) {
    // Negative window bits mean no header and no checksum.
    if (deflateInit2(&stream_, level, Z_DEFLATED, -MAX_WBITS, MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
      throw std::bad_alloc();
  }
  ~RawDeflate() { deflateEnd(&stream_); }
  RawDeflate(const RawDeflate&) = delete;
  RawDeflate& operator=(const RawDeflate&) = delete;

  /// Returns blocks that end on a byte boundary and do not refer to earlier data, so that runs can be combined in any
  /// order.
  std::string compress(std::string_view plain) {
    deflateReset(&stream_);
    // deflateBound() does not include the empty stored block that a full flush adds.
    scratch_.resize(deflateBound(&stream_, static_cast<uLong>(plain.size())) + 16);
    // zlib only reads through this pointer, but does not declare it const.
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(plain.data()));
    stream_.avail_in = static_cast<uInt>(plain.size());
    stream_.next_out = reinterpret_cast<Bytef*>(scratch_.data());
    stream_.avail_out = static_cast<uInt>(scratch_.size());
    if (deflate(&stream_, Z_FULL_FLUSH) != Z_OK || stream_.avail_in != 0 || stream_.avail_out == 0)
      throw std::runtime_error("zlib did not compress a whole run");
    return scratch_.substr(0, scratch_.size() - stream_.avail_out);
  }

 private:
  z_stream stream_{};
  std::string scratch_;
};

/// A run is compressed once, and sent to many. Level 5 takes twice the time of level 1, and saves a seventh of the
/// bytes of usual instances. Text with few repetitions, such as keys in the metadata, is far slower to compress, and
/// gains little from the higher level.
RawDeflate& deflate_for(std::string_view plain) {
  constexpr std::size_t sample_bytes = 16 << 10;
  if (plain.size() > sample_bytes && gzip(plain.substr(0, sample_bytes), Compression::fast).size() > sample_bytes / 4) {
    thread_local RawDeflate fast(1);
    return fast;
  }
  thread_local RawDeflate thorough(5);
  return thorough;
}

/// Encodes into a buffer of the thread and copies the result, so that cached runs have no unused capacity.
RunPtr encode(std::span<const core::EntryPtr> entries, EntryWriter& writer, Form form) {
  thread_local std::string scratch;
  scratch.clear();
  const core::Entry* before = nullptr;
  for (const core::EntryPtr& entry : entries) {
    if (before != nullptr) {
      if (before->service != entry->service && *before->service != *entry->service)
        write_border(scratch, writer.app_of(*entry), form.format);
      else if (form.format == Format::json)
        scratch.push_back(',');
    }
    writer.write(scratch, *entry, form.format, form.shape);
    before = entry.get();
  }
  return run_of_text(scratch, form);
}

RunPtr find(const core::Segment& segment, Form form) {
  return std::static_pointer_cast<const Run>(segment.bodies.find(form.index()));
}

}  // namespace

RunPtr run_of_text(std::string_view plain, Form form) {
  if (!form.gzip) return std::make_shared<const Run>(Run{std::string(plain), 0, plain.size()});
  return std::make_shared<const Run>(
      Run{deflate_for(plain).compress(plain), libdeflate_crc32(0, plain.data(), plain.size()), plain.size()});
}

void write_border(std::string& out, std::string_view app_after, Format format) {
  dialect::close_application(out, format);
  if (format == Format::json) out.push_back(',');
  dialect::open_application(out, app_after, format);
}

RunPtr run_of(const core::Segment& segment, EntryWriter& writer, Form form) {
  if (RunPtr cached = find(segment, form)) return cached;
  const RunPtr plain = form.gzip ? find(segment, form.plain()) : nullptr;
  RunPtr made = plain ? run_of_text(plain->bytes, form) : encode(segment.entries, writer, form);
  return std::static_pointer_cast<const Run>(segment.bodies.put(form.index(), std::move(made)));
}

bool is_cached(const core::Segment& segment, Form form) {
  return segment.bodies.find(form.index()) != nullptr;
}

}  // namespace muster::api::eureka

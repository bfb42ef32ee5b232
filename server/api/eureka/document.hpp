#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/eureka/run.hpp"
#include "server/api/http/http.hpp"
#include "server/api/lists/live_list.hpp"

namespace muster::api::eureka {

/// Identifies the state of the registry to which a full list or a delta brings its reader.
struct ListedState {
  std::uint64_t revision = 0;
  std::string hash;  ///< `apps__hashcode`
};

/// A finished response body: runs (see run.hpp) with a little text between them. Immutable and shared: any number of
/// responses can send it at the same time.
class Document : public EncodedList {
 public:
  Form form;
  std::string tag;                    ///< strong entity tag with its quotes; empty if there is none
  std::optional<ListedState> listed;  ///< if this is the full list or a delta

  std::size_t size() const { return bytes; }

  /// Creates a document from one piece. If `form.gzip` is set, `body` must already be compressed.
  static std::shared_ptr<const Document> of(Form form, std::string body, std::string tag,
                                            std::optional<ListedState> listed = {});

  /// Makes the document the body of `response`, without copying it.
  static void attach(const std::shared_ptr<const Document>& document, Response& response);

 private:
  friend class DocumentBuilder;
  std::vector<RunPtr> runs_;
  std::string text_;
  std::vector<std::string_view> parts_;
};
using DocumentPtr = std::shared_ptr<const Document>;

/// Builds a document from runs and text. A compressed document is one gzip member: the runs are its deflate blocks,
/// text becomes stored blocks, and the checksum is combined from those of the parts.
class DocumentBuilder {
 public:
  explicit DocumentBuilder(Form form);

  void text(std::string_view text) { pending_ += text; }
  std::string& text() { return pending_; }
  void run(RunPtr run);

  DocumentPtr finish(std::string tag, std::optional<ListedState> listed = {});

 private:
  struct Part {
    const Run* run = nullptr;  ///< null if this part is text
    std::size_t begin = 0;
    std::size_t length = 0;
  };
  void flush_text();
  void append_raw(std::string_view bytes);
  void add_checksum(std::uint32_t crc, std::size_t length);

  std::shared_ptr<Document> document_;
  std::vector<Part> parts_;
  std::string pending_;
  std::uint32_t crc_ = 0;
  std::size_t plain_size_ = 0;
};

}  // namespace muster::api::eureka

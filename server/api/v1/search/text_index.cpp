#include "server/api/v1/search/text_index.hpp"

#include <cstdint>
#include <cstring>

#include "proto/model/service_name.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/search/prefetch.hpp"

namespace muster::api::v1 {
namespace {

/// Writes the searched texts of instances, each on a line. Reuses its buffers.
class RowText {
 public:
  /// The result is valid until the next call.
  std::string_view of(const core::Entry& entry) {
    document_.open(entry);
    const model::PayloadView& payload = document_.payload();
    text_.clear();
    if (entry.service->find('@') != std::string::npos) text_.append(*entry.service).push_back('\n');
    const std::string service(model::name_with_slashes(*entry.service));  // as the console and the log show it
    text_.append(service).append("/").append(entry.id).push_back('\n');
    for (const std::string_view field :
         {std::string_view(service), std::string_view(entry.id), payload.host_name, document_.zone(), payload.address})
      text_.append(field).push_back('\n');
    add_endpoint(payload.address, payload.port);
    add_endpoint(payload.address, payload.secure_port);
    for (const auto& [key, value] : document_.all_metadata())
      text_.append(key).append("=").append(value).push_back('\n');
    fold(text_);
    return text_;
  }

 private:
  void add_endpoint(std::string_view address, model::Port port) {
    if (!port.enabled || port.number == 0) return;
    const bool is_ipv6 = address.find(':') != std::string_view::npos;
    text_.append(is_ipv6 ? "[" : "").append(address).append(is_ipv6 ? "]:" : ":");
    text_.append(std::to_string(port.number)).push_back('\n');
  }

  InstanceDocument document_;
  std::string text_;
};

/// Unlike std::string::find, memmem takes linear time for every input.
std::size_t find_word(std::string_view text, std::string_view word, std::size_t from) {
  const void* found = ::memmem(text.data() + from, text.size() - from, word.data(), word.size());
  return found == nullptr ? text.size() : static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
}

}  // namespace

void fold(std::string& text) {
  // Converts eight ASCII letters at a time. In `from_a` and `after_z`, the high bit of each byte is the comparison.
  constexpr std::uint64_t each = 0x0101010101010101, high = each * 0x80;
  const std::size_t size = text.size();
  text.resize((size + 7) / 8 * 8);
  std::uint64_t word = 0;
  for (std::size_t at = 0; at < text.size(); at += sizeof word) {
    std::memcpy(&word, &text[at], sizeof word);
    if ((word & high) != 0) break;
    const std::uint64_t from_a = word + each * (0x80 - 'A'), after_z = word + each * (0x7f - 'Z');
    word |= (from_a & ~after_z & high) >> 2U;
    std::memcpy(&text[at], &word, sizeof word);
  }
  text.resize(size);
  if ((word & high) != 0) text = model::service_key(text);
}

std::string folded(std::string_view text) {
  std::string out(text);
  fold(out);
  return out;
}

TextIndex::TextIndex(const core::Segment& segment) {
  prefetch(segment);
  RowText row_text;
  ends_.reserve(segment.entries.size());
  for (const core::EntryPtr& entry : segment.entries) {
    text_.append(row_text.of(*entry));
    ends_.push_back(text_.size());
  }
  text_.shrink_to_fit();
}

SegmentRows TextIndex::rows_with(std::string_view word) const {
  SegmentRows rows;
  std::size_t row = 0;
  for (std::size_t at = find_word(text_, word, 0); at < text_.size(); at = find_word(text_, word, ends_[row])) {
    while (ends_[row] <= at) ++row;
    rows.set(row);
  }
  return rows;
}

SegmentRows TextIndex::rows_with_field(const std::string& field, bool or_value) const {
  const std::string line_end = field + '\n';
  SegmentRows rows;
  std::size_t row = 0;
  for (std::size_t at = find_word(text_, line_end, 0); at < text_.size();
       at = find_word(text_, line_end, at + line_end.size())) {
    while (ends_[row] <= at) ++row;
    const std::size_t line = text_.rfind('\n', at) + 1;  // npos becomes 0
    const std::string_view before = std::string_view(text_).substr(line, at - line);
    if (before.empty() || (or_value && before.find('=') == before.size() - 1)) rows.set(row);
  }
  return rows;
}

SegmentRows TextIndex::equal_to(const std::vector<std::string>& words, SegmentRows rows, bool or_values) const {
  std::vector<SegmentRows> with_first(words.size() + 1);  // by a number of words, the rows that account for those
  with_first.at(0) = rows;
  for (std::size_t begin = 0; begin < words.size(); ++begin) {
    std::string field;
    for (std::size_t end = begin; end < words.size() && with_first[begin].any(); ++end) {
      field.append(end > begin ? " " : "").append(words[end]);
      with_first[end + 1] |= with_first[begin] & rows_with_field(field, or_values);
    }
  }
  return with_first.back();
}

SegmentRows TextIndex::containing(const std::vector<std::string>& words, SegmentRows rows) const {
  for (const std::string& word : words)
    if (rows.any()) rows &= rows_with(word);
  return rows;
}

}  // namespace muster::api::v1

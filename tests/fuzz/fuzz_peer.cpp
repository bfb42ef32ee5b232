// Reads messages of a peer and records of a snapshot, which may be damaged or hostile. Reading must be safe. Everything
// that is accepted must be the same after it was encoded again.
#include <cstdint>
#include <cstdlib>

#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"

namespace {

using namespace muster::peer;

void check_message(std::string_view bytes) {
  const Decoded first = decode(bytes);
  if (const auto* refused = std::get_if<Refused>(&first)) {
    if (refused->problem.empty()) std::abort();
  }
  const auto* partly = std::get_if<PartlyUsable>(&first);
  const auto* message = partly != nullptr ? &partly->message : std::get_if<Message>(&first);
  if (message == nullptr) return;
  const std::string written = encode(*message);
  const Decoded second = decode(written);
  const auto* again = std::get_if<Message>(&second);
  if (again == nullptr || encode(*again) != written) std::abort();
}

void check_records(std::string_view bytes) {
  DecodedRecords first = decode_records(bytes);
  std::erase_if(first.records, is_unusable);
  const std::string written = encode_records(first.records);
  const DecodedRecords second = decode_records(written);
  if (second.unusable.count > 0 || encode_records(second.records) != written) std::abort();
}

void check_vector(std::string_view bytes) {
  const auto first = decode_vector(bytes);
  const auto* known = std::get_if<VersionVector>(&first);
  if (known == nullptr) return;
  const auto second = decode_vector(encode_vector(*known));
  const auto* again = std::get_if<VersionVector>(&second);
  if (again == nullptr || *again != *known) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  check_message(bytes);
  check_records(bytes);
  check_vector(bytes);
  return 0;
}

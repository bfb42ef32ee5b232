// Unpacks an instance that may be damaged, as from a peer or a file. Unpacking must be safe. An accepted instance must
// be the same after it was packed again.
#include <cstdint>
#include <cstdlib>

#include "proto/model/payload.hpp"
#include "tests/support/unpacked_instance.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster::model;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  static PayloadView view;  // reused for each input, as in the daemon
  if (!unpack(bytes, view)) return 0;
  const Instance instance = muster::test::unpacked_instance(bytes);
  const Payload again = pack(instance);
  if (!unpack(*again, view) || muster::test::unpacked_instance(*again) != instance) std::abort();
  return 0;
}

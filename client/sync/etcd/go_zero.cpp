// The layout of go-zero. Its setting `Etcd.Key` is PREFIX/SERVICE, and a value is HOST:PORT.
#include "client/sync/etcd/layouts.hpp"

namespace muster::sync::etcd {
namespace {

class GoZeroLayout final : public PrefixLayout {
 public:
  using PrefixLayout::PrefixLayout;

 private:
  Result<void> read_value(const std::string& value, Entry& entry) const override {
    if (!read_address(value, entry)) return Error(ErrorKind::invalid, "the value is not HOST:PORT");
    return {};
  }

  std::string value_of(const Entry& copy) const override { return address_of(copy); }
};

}  // namespace

Result<std::unique_ptr<Layout>> make_go_zero_layout(const std::string& path) {
  return std::unique_ptr<Layout>(std::make_unique<GoZeroLayout>(path));
}

}  // namespace muster::sync::etcd

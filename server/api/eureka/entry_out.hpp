#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/eureka/form.hpp"
#include "server/api/eureka/native_defaults.hpp"
#include "server/core/values/view.hpp"

namespace muster::api::eureka {

/// Writes entries of the registry as Eureka instances. It applies metadata overrides and the status override, and adds
/// the native zone to the metadata. Native instances get NativeDefaults. Reuses its buffers between calls: use one
/// object per thread.
class EntryWriter {
 public:
  explicit EntryWriter(Presentation presentation) : presentation_(std::move(presentation)) {}

  /// Writes exactly one element of a list. An instance whose bytes are damaged is written with its service, id and
  /// status alone, so that the other instances and the hash code stay correct.
  void write(std::string& out, const core::Entry& entry, Format format, Shape shape);

  /// Writes a document of one instance, with the current state of its lease.
  void write_single(std::string& out, const core::InstanceState& state, Format format);

  /// An instance with the current state of its lease. Valid until the next call.
  muster::eureka::InstanceOut describe(const core::InstanceState& state);

  /// The application name of an entry: its service in upper case. Valid until the next call.
  std::string_view app_of(const core::Entry& entry);

 private:
  muster::eureka::InstanceOut describe(const core::Entry& entry);
  void apply_metadata_overrides(const core::Entry& entry);

  Presentation presentation_;
  std::shared_ptr<const std::string> service_;  ///< the service that app_ belongs to
  std::string app_;
  model::PayloadView payload_;
  NativeDefaults native_defaults_;
  std::vector<std::pair<std::string_view, std::string_view>> metadata_;
};

model::Status shown_status(const core::Entry& entry, const Presentation& presentation);

/// The entry as a delta lists it with this action.
core::EntryPtr with_action(const core::EntryPtr& entry, core::Action action);

/// How much work it is to encode an entry, in bytes.
std::size_t work_of(const core::Entry& entry);

}  // namespace muster::api::eureka

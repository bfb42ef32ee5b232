#include "server/app/snapshot_commands.hpp"

#include <algorithm>
#include <cstdio>
#include <set>
#include <string_view>

#include "config/printable.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/store/restore.hpp"

namespace muster::app {
namespace {

ExitCode refuse_backup(const std::string& problem) {
  std::fprintf(stderr, "musterd: %s\n", config::printable(problem).c_str());
  return exit_failed;
}

void print_contents(const SavedState& saved) {
  std::set<std::string_view> services;
  std::size_t instances = 0;
  std::size_t checked = 0;
  std::size_t overrides = 0;
  std::size_t retirements = saved.retirements.size();
  std::size_t splits = 0;
  model::Version newest;
  for (const core::KeyedRecord& item : saved.records) {
    if (item.record.registration) newest = std::max(newest, item.record.registration->version);
    if (core::override_value(item.record)) ++overrides;
    if (core::is_fact(item.record)) {
      const core::Fact fact = core::fact_in(item.key, item.record);
      if (fact.kind == core::FactKind::retired_node || fact.kind == core::FactKind::retired_service) ++retirements;
      if (fact.kind == core::FactKind::split && fact.value) ++splits;
    }
    if (!core::is_live(item.record)) continue;
    services.insert(item.key.service);
    ++instances;
    if (core::is_checked(item.record)) ++checked;
  }
  std::printf("services           %zu\n", services.size());
  std::printf("instances          %zu\n", instances);
  std::printf("checked instances  %zu\n", checked);
  std::printf("status overrides   %zu\n", overrides);
  std::printf("retirements        %zu\n", retirements);
  if (splits > 0) std::printf("splits             %zu\n", splits);
  const auto newest_ms = static_cast<core::WallMs>(core::time_of(newest));
  std::printf("last registration  %s\n", newest ? v1::rfc3339(newest_ms).c_str() : "none");
}

store::Problem verify_backup(const std::string& file) {
  SavedState unused;
  return read_saved_file(file, unused);
}

std::string fate_of_earlier_data(const store::Restored& restored) {
  if (!restored.kept_in.empty()) return "The replaced files are kept in " + restored.kept_in + ".";
  if (restored.problem) return "Nothing was replaced.";
  if (!restored.created) return "The directory had no earlier data.";
  return "The directory did not exist, and was created: check that it is the node's data_dir, and that the daemon's "
         "user owns it.";
}

}  // namespace

ExitCode inspect_backup(const std::string& file) {
  SavedState saved;
  if (const store::Problem problem = read_saved_file(file, saved)) return refuse_backup(*problem);
  std::printf("%s is a valid snapshot.\n", config::printable(file).c_str());
  print_contents(saved);
  return exit_good;
}

ExitCode restore_backup(const std::string& file, const std::string& data_directory) {
  store::Restored restored{verify_backup(file)};
  if (!restored.problem) restored = store::restore_snapshot(file, data_directory, verify_backup);
  const std::string kept = fate_of_earlier_data(restored);
  if (restored.problem) return refuse_backup(*restored.problem + ". " + kept);
  std::puts(config::printable("Restored " + file + " into " + data_directory + ". " + kept).c_str());
  std::puts("All nodes must be stopped and restored before you start one. Any other would bring the newer state back.");
  return exit_good;
}

}  // namespace muster::app

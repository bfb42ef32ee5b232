#include "client/cli/change/commands.hpp"

#include "client/cli/help/help.hpp"
#include "client/cli/register/register.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/snapshot_save.hpp"
#include "client/cli/split/split.hpp"

namespace muster::cli {

const std::vector<Command>& commands() {
  static const std::vector<Command> all{status_command(),
                                        nodes_command(),
                                        diff_command(),
                                        whoami_command(),
                                        services_command(),
                                        instances_command(),
                                        why_command(),
                                        history_command(),
                                        events_command(),
                                        watchers_command(),
                                        watch_command(),
                                        wait_command(),
                                        drain_command(),
                                        undrain_command(),
                                        enable_command(),
                                        weight_command(),
                                        split_command(),
                                        register_command(),
                                        apply_command(),
                                        cancel_command(),
                                        restore_command(),
                                        retire_command(),
                                        preservation_list_command(),
                                        preservation_release_command(),
                                        snapshot_save_command(),
                                        stop_waiting_command(),
                                        completion_command(),
                                        help_command()};
  return all;
}

}  // namespace muster::cli

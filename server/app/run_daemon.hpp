#pragma once

namespace muster::app {

/// All that musterd does, from its command line to its exit code. It is apart from main() so that it is compiled in
/// one batch with the rest of this folder.
int run_daemon(int argc, char** argv);

}  // namespace muster::app

#include "server/app/run_daemon.hpp"

int main(int argc, char** argv) {
  return muster::app::run_daemon(argc, argv);
}

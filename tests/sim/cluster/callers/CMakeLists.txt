add_library(muster_sim_callers OBJECT
  caller.cpp
  door.cpp
  faults.cpp
  figures.cpp
  instance.cpp
  judge.cpp
  kinds.cpp
  limits.cpp
  nodes.cpp
  route.cpp
  scenes.cpp
  set_ups.cpp
  shared_ports.cpp
  site.cpp
  trial.cpp
)
target_link_libraries(muster_sim_callers PUBLIC muster_core)
target_compile_options(muster_sim_callers PRIVATE -O1)
muster_batches(muster_sim_callers)

add_executable(sim_callers main.cpp)
target_link_libraries(sim_callers PRIVATE muster_sim_callers muster_sim)
add_dependencies(simulators sim_callers)

muster_test_program(sim_callers_tests
  LIBRARIES muster_sim_callers muster_sim
  DEFINITIONS BASELINE_FILE="${CMAKE_CURRENT_SOURCE_DIR}/baseline.txt"
              RELEASE_FILE="${CMAKE_CURRENT_SOURCE_DIR}/reference.txt"
  SOURCES absence_test.cpp goals_test.cpp judge_test.cpp shared_ports_test.cpp silent_hosts_test.cpp ../../seeds.cpp
)
add_test(NAME callers COMMAND sim_callers_tests "~random*")
add_test(NAME sim_shared_ports COMMAND sim_callers_tests "random*")
set_tests_properties(callers sim_shared_ports PROPERTIES LABELS sim)

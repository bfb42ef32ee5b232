add_library(muster_sim_healing OBJECT
  faults.cpp
  judge.cpp
  model.cpp
  readers/consul.cpp
  readers/dns.cpp
  readers/eureka.cpp
  readers/nacos.cpp
  readers/native.cpp
  site/client.cpp
  site/daemon.cpp
  site/json.cpp
  site/machine_registry.cpp
  site/nacos_connection.cpp
  site/site.cpp
  site/socket.cpp
  trial.cpp
  writers/fleet.cpp
  writers/requests.cpp
  writers/workload.cpp
  writers/writer.cpp
)
target_link_libraries(muster_sim_healing PUBLIC muster_api)
target_include_directories(muster_sim_healing SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})
target_compile_options(muster_sim_healing PRIVATE -O1)
muster_batches(muster_sim_healing)

add_executable(sim_healing main.cpp)
target_link_libraries(sim_healing PRIVATE muster_sim_healing muster_sim)
add_dependencies(simulators sim_healing)

muster_test_program(sim_healing_tests
  LIBRARIES muster_sim_healing muster_sim
  SOURCES found_test.cpp judge_test.cpp teams_test.cpp ../../seeds.cpp
)
add_test(NAME sim_healing COMMAND sim_healing_tests)
set_tests_properties(sim_healing PROPERTIES LABELS sim)

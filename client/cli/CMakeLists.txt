# The command `muster`.
find_package(CLI11 REQUIRED)
# It waits for the network, and -O2 takes much longer for CLI11 and JSON.
add_compile_options(${MUSTER_LESS_OPTIMISED})
if(MUSTER_SANITIZE)
  add_compile_options(-O0)
endif()
add_subdirectory(register)

add_executable(muster_cli
  absent_overrides.cpp
  apply/apply.cpp
  apply/instance_file.cpp
  arguments.cpp
  change/batch.cpp
  change/cancel.cpp
  change/drain.cpp
  change/enable.cpp
  change/host_drains.cpp
  change/preservation.cpp
  change/restore.cpp
  change/retire.cpp
  change/stop_waiting.cpp
  change/undrain.cpp
  change/weight.cpp
  command_line.cpp
  commands.cpp
  credential_files.cpp
  document.cpp
  duration.cpp
  failure.cpp
  help/completion.cpp
  help/help.cpp
  help/manual_page.cpp
  history/event_pages.cpp
  history/gaps.cpp
  history/history.cpp
  history/period.cpp
  history/teller.cpp
  hosts.cpp
  main.cpp
  output.cpp
  own_instances.cpp
  selection.cpp
  sentences.cpp
  service_names.cpp
  service_rows.cpp
  session.cpp
  show/callers.cpp
  show/drained_hosts.cpp
  show/events.cpp
  show/flapping.cpp
  show/java_peers.cpp
  show/lists.cpp
  show/nodes.cpp
  show/overdue_hosts.cpp
  show/refusals.cpp
  show/releases.cpp
  show/run_with_input.cpp
  show/states.cpp
  show/status.cpp
  show/troubled_services.cpp
  show/troubles.cpp
  show/unusable_nodes.cpp
  show/wait.cpp
  show/watch.cpp
  show/watched_service.cpp
  show/why.cpp
  snapshot_save.cpp
  split/consequences.cpp
  split/shares.cpp
  split/split.cpp
  split/verdict.cpp
  split/words.cpp
  terminal_text.cpp
  times.cpp
  variables.cpp
  wording.cpp
  # Not from muster_proto, which needs the libraries of the server.
  ${PROJECT_SOURCE_DIR}/proto/model/escape.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/service_name.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/spelling.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/utf8.cpp
  ${PROJECT_SOURCE_DIR}/proto/v1/json_writer.cpp
  ${PROJECT_SOURCE_DIR}/proto/v1/nearest.cpp
  ${PROJECT_SOURCE_DIR}/proto/v1/read_time.cpp
)
muster_batches(muster_cli)
if(MUSTER_QUICK_BUILD)
  set_source_files_properties(command_line.cpp PROPERTIES COMPILE_OPTIONS -O0)  # CLI11 reads only a few words
endif()
target_link_libraries(muster_cli PRIVATE
  muster_cli_register muster_client muster_options nlohmann_json::nlohmann_json CLI11::CLI11)
set_target_properties(muster_cli PROPERTIES OUTPUT_NAME muster RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

# The command is part of the package musterd.
include(GNUInstallDirs)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME musterd)
set(CMAKE_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(TARGETS muster_cli RUNTIME)
if(NOT CMAKE_CROSSCOMPILING)
  set(work ${CMAKE_CURRENT_BINARY_DIR})
  set(share ${CMAKE_INSTALL_DATAROOTDIR})
  install(CODE "set(program \"$<TARGET_FILE:muster_cli>\")\nset(work \"${work}\")")
  install(SCRIPT install.cmake)
  install(FILES ${work}/muster.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  install(FILES ${work}/muster.bash DESTINATION ${share}/bash-completion/completions RENAME muster)
  install(FILES ${work}/_muster DESTINATION ${share}/zsh/vendor-completions)
  install(FILES ${work}/muster.fish DESTINATION ${share}/fish/vendor_completions.d)
endif()

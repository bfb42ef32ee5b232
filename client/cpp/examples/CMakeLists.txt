# The program with which tests/functional/thin_clients controls the client.
add_executable(client_agent agent.cpp agent_commands.cpp ../src/c/documents.cpp)
target_link_libraries(client_agent PRIVATE muster_options muster_client nlohmann_json::nlohmann_json)
set_target_properties(client_agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
target_compile_options(client_agent PRIVATE -O0)

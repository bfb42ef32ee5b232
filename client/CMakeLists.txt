# The unit tests of the clients; tests/functional/thin_clients runs the clients with real nodes.
add_subdirectory(cpp/examples)
add_subdirectory(cpp/tests/balance)
add_subdirectory(cpp/tests/registry)

find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
find_program(MUSTER_GO go REQUIRED)
find_program(MUSTER_NODE node REQUIRED)

add_test(NAME client.python
  COMMAND Python3::Interpreter -m unittest discover --start-directory tests --top-level-directory .
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/python)
set_tests_properties(client.python PROPERTIES LABELS unit TIMEOUT 180 ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)

# Downloads nothing. The first run takes longer, since it compiles the standard library. Without -count=1 Go would reuse old results
# after a change in testdata/, which is outside its module.
add_test(NAME client.go
  COMMAND sh -c "\"$0\" vet -race ./... && \"$0\" test -race -count=1 ./..." ${MUSTER_GO}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/go)
set_tests_properties(client.go PROPERTIES LABELS "unit;slow" TIMEOUT 600
  ENVIRONMENT "GOPROXY=off;GOTOOLCHAIN=local;GOFLAGS=;GOWORK=off;CGO_ENABLED=1;GOCACHE=${PROJECT_SOURCE_DIR}/build/go-cache")

add_test(NAME client.node
  COMMAND ${MUSTER_NODE} --test "test/*.test.js"
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/node)
set_tests_properties(client.node PROPERTIES LABELS "unit;slow" TIMEOUT 300)

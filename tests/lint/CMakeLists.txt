find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

# Each lint is a test. `selftest` checks that every lint can fail.
foreach(lint layers text scripts format selftest)
  add_test(NAME lint.${lint} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${lint}.py)
  set_tests_properties(lint.${lint} PROPERTIES LABELS lint TIMEOUT 120 SKIP_RETURN_CODE 77
    ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endforeach()

muster_test_program(muster_unit_api_eureka TEST unit_api_eureka LABELS unit SLOW_CASES
  LIBRARIES muster_api muster_test_support ZLIB::ZLIB PkgConfig::deflate
  SOURCES
    command_test.cpp
    cut_off_test.cpp
    document_test.cpp
    entry_out_test.cpp
    hostile_test.cpp
    names_test.cpp
    negotiate_test.cpp
    overload_test.cpp
    read_test.cpp
    short_deltas_test.cpp
  BATCH
    refill_test.cpp
    register_test.cpp
    repairs_test.cpp
    resting_test.cpp
    route_test.cpp
)

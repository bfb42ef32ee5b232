muster_test_program(unit_store TEST unit_store LABELS unit
  LIBRARIES muster_store ${CMAKE_DL_LIBS}
  SOURCES
    clock_mark_test.cpp
    data_directory_test.cpp
    database_test.cpp
    event_file_test.cpp
    faults.cpp
    read_errors_test.cpp
    snapshot_damage_test.cpp
    snapshot_failure_test.cpp
    snapshot_file_test.cpp
)

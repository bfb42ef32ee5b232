muster_test_program(config_test TEST config_test LABELS unit
  LIBRARIES muster_app  # for the keys of the optional parts
  DEFINITIONS MUSTER_MANUAL="${PROJECT_SOURCE_DIR}/config/musterd.toml"
  SOURCES
    bounded_file_test.cpp
    keys_test.cpp
    load_test.cpp
    manual_test.cpp
    nearest_test.cpp
    printable_test.cpp
    reload_test.cpp
)

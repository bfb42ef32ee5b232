muster_test_program(unit_proto TEST unit_proto LABELS unit
  LIBRARIES muster_test_support muster_proto OpenSSL::Crypto
  DEFINITIONS MUSTER_GOLDEN_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}/golden"
  SOURCES
    batch_test.cpp
    check_test.cpp
    consul_index_test.cpp
    golden_test.cpp
    ip_address_test.cpp
    limits_test.cpp
    nacos_payload_test.cpp
    payload_test.cpp
    peer_address_test.cpp
    peer_codec_test.cpp
    read_json_test.cpp
    read_pairs_test.cpp
    service_name_test.cpp
    sorting_test.cpp
    status_test.cpp
    text_file_test.cpp
    texts_test.cpp
    unusable_records_test.cpp
    write_native_test.cpp
    write_test.cpp
    xml_name_test.cpp
  BATCH
    read_xml_test.cpp
)

target_sources(muster_app PRIVATE
  check_tls.cpp checker.cpp dial.cpp dialogue.cpp grpc_dialogue.cpp host_names.cpp http_dialogue.cpp redirect.cpp)
target_link_libraries(muster_app PRIVATE PkgConfig::nghttp2)
target_include_directories(muster_app SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})

target_sources(muster_proto PRIVATE
  json_writer.cpp
  nearest.cpp
  parse.cpp
  read.cpp
  read_check.cpp
  read_parts.cpp
  read_registration.cpp
  read_releases.cpp
  read_time.cpp
  write.cpp
)

set(openapi_cpp ${CMAKE_CURRENT_BINARY_DIR}/openapi.cpp)
add_custom_command(
  OUTPUT ${openapi_cpp}
  COMMAND ${CMAKE_COMMAND} -DINPUT=${CMAKE_CURRENT_SOURCE_DIR}/openapi.json -DOUTPUT=${openapi_cpp}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS openapi.json embed.cmake
  VERBATIM)
# Generated files are known in this folder only, so the source is compiled here.
add_library(muster_openapi OBJECT ${openapi_cpp})
target_link_libraries(muster_openapi PRIVATE muster_options)
target_sources(muster_proto PRIVATE $<TARGET_OBJECTS:muster_openapi>)

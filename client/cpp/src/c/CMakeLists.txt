# libmuster.so: the functions of muster.h, for C and for languages that can call C functions. It exports nothing else.
set_target_properties(muster_client PROPERTIES POSITION_INDEPENDENT_CODE ON)
add_library(muster_c SHARED muster.cpp documents.cpp)
add_library(muster::c ALIAS muster_c)
target_include_directories(muster_c INTERFACE ../../include)
target_link_libraries(muster_c PRIVATE muster_options muster_client nlohmann_json::nlohmann_json)
# A thread that looks up a host name may still run after dlclose(), so the library stays in memory.
target_link_options(muster_c PRIVATE -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map -Wl,-z,nodelete)
set_target_properties(muster_c PROPERTIES OUTPUT_NAME muster VERSION ${PROJECT_VERSION} SOVERSION 0
  LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
target_compile_options(muster_c PRIVATE ${MUSTER_LESS_OPTIMISED})  # as muster_client_registry
if(MUSTER_SANITIZE)
  target_compile_options(muster_c PRIVATE -O0)
endif()
if(NOT PROJECT_IS_TOP_LEVEL)
  set_target_properties(muster_c PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# The HTTP client of both the C++ library and the daemon. Its objects become part of their libraries.
add_library(muster_http OBJECT client.cpp connection.cpp resolver.cpp)
muster_batches(muster_http)
target_link_libraries(muster_http PRIVATE muster_options OpenSSL::SSL Threads::Threads)
set_target_properties(muster_http PROPERTIES POSITION_INDEPENDENT_CODE ON)
# It waits for the network, and -O2 takes much longer for the templates of Asio.
target_compile_options(muster_http PRIVATE ${MUSTER_LESS_OPTIMISED})
if(MUSTER_SANITIZE)
  # With sanitizers, optimising Asio's templates takes five times as long as compiling them.
  target_compile_options(muster_http PRIVATE -O0)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # When it optimises, g++ reports coroutines of Asio whose memory Asio allocates and frees itself.
  target_compile_options(muster_http PRIVATE -Wno-mismatched-new-delete)
endif()

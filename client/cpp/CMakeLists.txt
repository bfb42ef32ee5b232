# The client library for C++. Each folder of src adds its sources.
add_library(muster_client STATIC)
add_library(muster::client ALIAS muster_client)
target_include_directories(muster_client PUBLIC include)
target_compile_features(muster_client PUBLIC cxx_std_20)
# muster/asio.hpp includes Boost. The project's warnings and its other headers are not for those who link the library.
target_link_libraries(muster_client PUBLIC Boost::headers PRIVATE muster_options)
add_subdirectory(src/balance)
add_subdirectory(src/registry)
muster_batches(muster_client BATCH src/balance/cache_guard.cpp)
add_subdirectory(src/c)
add_subdirectory(package)

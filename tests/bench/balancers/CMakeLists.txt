add_executable(balancer_speed muster.cpp ${PROJECT_SOURCE_DIR}/tests/balancing/speed.cpp)
target_link_libraries(balancer_speed PRIVATE muster_options muster_client OpenSSL::Crypto ZLIB::ZLIB Threads::Threads)

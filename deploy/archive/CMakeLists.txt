# The launcher of the archive that `deploy/package --archive` makes. It is static, so it runs on any Linux.
add_executable(muster_launcher launcher.cpp)
target_link_libraries(muster_launcher PRIVATE muster_options)
target_link_options(muster_launcher PRIVATE -static-pie -Wl,--gc-sections)
# A static program crashes at its start if it has a run path.
set_target_properties(muster_launcher PROPERTIES OUTPUT_NAME launcher SKIP_BUILD_RPATH ON)

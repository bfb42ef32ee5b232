# The launcher of the archive that `deploy/package --archive` makes. It is static, so it runs on any Linux.
add_executable(muster_launcher launcher.cpp)
target_link_libraries(muster_launcher PRIVATE muster_options)
target_link_options(muster_launcher PRIVATE -static-pie -Wl,--gc-sections)
# A static program crashes at its start if it has a run path.
set_target_properties(muster_launcher PROPERTIES OUTPUT_NAME launcher SKIP_BUILD_RPATH ON)

# For the bill of materials: the folder of GCC's libraries is named after its version, also where clang uses them.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${runtime_flags} -print-libgcc-file-name OUTPUT_VARIABLE libgcc
                COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET libgcc PARENT_PATH gcc_folder)
cmake_path(GET gcc_folder FILENAME gcc_version)
set(MUSTER_GCC_VERSION ${gcc_version} CACHE INTERNAL "")

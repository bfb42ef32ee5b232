# Lets muster run on systems whose libstdc++ is older than that of the compiler. README.md has the reasons.
include(GNUInstallDirs)

separate_arguments(runtime_flags UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1} ${CMAKE_CXX_FLAGS}")  # they may select a GCC
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${runtime_flags} -print-file-name=libstdc++.so
                OUTPUT_VARIABLE MUSTER_RUNTIME OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH ${MUSTER_RUNTIME} MUSTER_RUNTIME)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${MUSTER_RUNTIME})
# Programs that are not installed, such as the tests, load the compiler's own file.
cmake_path(GET MUSTER_RUNTIME PARENT_PATH runtime_folder)
list(APPEND CMAKE_BUILD_RPATH ${runtime_folder})
# std::format needs arithmetic routines that Debian 12's libgcc_s lacks. The static libgcc has them, and no unwinder.
string(APPEND CMAKE_CXX_STANDARD_LIBRARIES " -lgcc")

# muster_runtime(PROGRAM PACKAGE [EXCLUDE_FROM_ALL]) puts a copy of the library into lib/PACKAGE, both in the build folder
# and in the installation, and makes the program load it.
function(muster_runtime program package)
  set(folder ${CMAKE_BINARY_DIR}/lib/${package})
  file(MAKE_DIRECTORY ${folder})
  execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${folder}/new ${MUSTER_RUNTIME} COMMAND_ERROR_IS_FATAL ANY)
  file(RENAME ${folder}/new ${folder}/libstdc++.so.6)  # a program that runs keeps the old file

  set(CMAKE_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
      OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
  install(FILES ${folder}/libstdc++.so.6 DESTINATION lib/${package} COMPONENT ${package} ${ARGN})
  install(FILES ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/copyright.libstdc++
          DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/${package} COMPONENT ${package} ${ARGN})

  # The loader ignores $ORIGIN after setcap, and where /proc is not mounted. The Debian packages must work there too.
  set_property(TARGET ${program} APPEND PROPERTY INSTALL_RPATH $ORIGIN/../lib/${package} /usr/lib/${package})
  set_property(TARGET ${program} PROPERTY BUILD_WITH_INSTALL_RPATH ON)
  target_link_options(${program} PRIVATE LINKER:--enable-new-dtags)  # so that the archive's own folder comes first
endfunction()

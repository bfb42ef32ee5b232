# Installs the library for other projects, in two parts that are also the Debian packages:
#   cmake --install build/release --prefix /usr/local --component libmuster-dev    headers, static library, CMake, pkg-config
#   cmake --install build/release --prefix /usr/local --component libmuster0       the shared library of C
# An installation without a component includes neither, since it is for those who run musterd.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# The program that loads the library for C may have loaded an older libstdc++, so the library has its own, and hides it.
if(NOT MUSTER_SANITIZE)  # the sanitizers replace functions of the shared one
  target_link_options(muster_c PRIVATE -static-libstdc++)
  set_target_properties(muster_c PROPERTIES SKIP_BUILD_RPATH ON)
endif()

set(config_folder ${CMAKE_INSTALL_LIBDIR}/cmake/muster)
configure_package_config_file(muster-config.cmake.in muster-config.cmake INSTALL_DESTINATION ${config_folder}
  PATH_VARS CMAKE_INSTALL_INCLUDEDIR CMAKE_INSTALL_LIBDIR NO_CHECK_REQUIRED_COMPONENTS_MACRO)
write_basic_package_version_file(muster-config-version.cmake COMPATIBILITY SameMajorVersion)

# These files must be right wherever the package is installed, so they contain no absolute path.
file(RELATIVE_PATH headers_from_pkgconfig /${CMAKE_INSTALL_LIBDIR}/pkgconfig /${CMAKE_INSTALL_INCLUDEDIR})
configure_file(muster.pc.in muster.pc @ONLY)
configure_file(muster-c.pc.in muster-c.pc @ONLY)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME libmuster-dev)
install(TARGETS muster_client ARCHIVE EXCLUDE_FROM_ALL)
install(TARGETS muster_c LIBRARY COMPONENT libmuster0 NAMELINK_COMPONENT libmuster-dev EXCLUDE_FROM_ALL)
install(DIRECTORY ../include/muster DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} EXCLUDE_FROM_ALL)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/muster-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/muster-config-version.cmake
  DESTINATION ${config_folder} EXCLUDE_FROM_ALL)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/muster.pc ${CMAKE_CURRENT_BINARY_DIR}/muster-c.pc
  DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig EXCLUDE_FROM_ALL)
foreach(component libmuster0 libmuster-dev)
  install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/${component}
    COMPONENT ${component} EXCLUDE_FROM_ALL)
endforeach()

# The files that `cmake --install` installs, and the Debian package that deploy/package makes from them.
include(GNUInstallDirs)

# These directory modes do not depend on the umask of the user who runs CPack.
set(CMAKE_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

# Debian requires these files to be compressed. They get no time stamp, so that the same sources give the same package.
function(muster_compress source target)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  execute_process(COMMAND gzip -9nc ${CMAKE_CURRENT_SOURCE_DIR}/${source}
                  OUTPUT_FILE ${CMAKE_CURRENT_BINARY_DIR}/${target} COMMAND_ERROR_IS_FATAL ANY)
endfunction()
muster_compress(debian/changelog changelog.Debian.gz)
muster_compress(musterd.8 musterd.8.gz)

set(doc ${CMAKE_INSTALL_DATAROOTDIR}/doc)
foreach(library libmuster0 libmuster-dev)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/changelog.Debian.gz debian/copyright DESTINATION ${doc}/${library}
    COMPONENT ${library} EXCLUDE_FROM_ALL)
endforeach()

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME musterd)
install(TARGETS musterd RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR})
muster_runtime(musterd musterd)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/musterd.8.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/changelog.Debian.gz debian/copyright ../LICENSE DESTINATION ${doc}/musterd)
install(DIRECTORY ../docs/ DESTINATION ${doc}/musterd)
install(DIRECTORY monitoring DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/muster)
# Only the package has these. Its postinst makes the configuration and the credentials.
install(FILES ../config/musterd.toml DESTINATION share/muster EXCLUDE_FROM_ALL)
install(PROGRAMS debian/make-credentials DESTINATION share/muster EXCLUDE_FROM_ALL)
install(FILES debian/logrotate DESTINATION /etc/logrotate.d RENAME musterd EXCLUDE_FROM_ALL)
install(DIRECTORY DESTINATION /etc/muster EXCLUDE_FROM_ALL)
install(CODE "
  set(source \"${PROJECT_SOURCE_DIR}\")
  set(work \"${CMAKE_CURRENT_BINARY_DIR}\")
  set(sbindir \"${CMAKE_INSTALL_SBINDIR}\")
  set(sysconfdir \"${CMAKE_INSTALL_SYSCONFDIR}\")")
install(SCRIPT install_by_prefix.cmake)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME musterd)
set(MUSTER_MAINTAINER "The muster authors <maintainers@muster.example>" CACHE STRING "Who answers for the Debian packages")
set(CPACK_PACKAGE_CONTACT "${MUSTER_MAINTAINER}")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS ${CMAKE_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS})
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

# Each component is a package.
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_ENABLE_COMPONENT_DEPENDS ON)
set(CPACK_DEBIAN_MUSTERD_PACKAGE_NAME musterd)
set(CPACK_DEBIAN_MUSTERD_PACKAGE_SECTION net)
set(CPACK_DEBIAN_MUSTERD_PACKAGE_DEPENDS "adduser, openssl")
set(CPACK_DEBIAN_MUSTERD_PACKAGE_RECOMMENDS "ca-certificates, curl, logrotate")
set(CPACK_DEBIAN_MUSTERD_DESCRIPTION "service registry for Eureka, Nacos and Consul clients
Services register, keep their lease alive with heartbeats, and find each other.
musterd serves the clients of Eureka, Nacos and Consul, and has a plain HTTP API
and DNS. Several nodes form one registry, without a leader or a quorum.")
set(debian ${CMAKE_CURRENT_SOURCE_DIR}/debian)
set(CPACK_DEBIAN_MUSTERD_PACKAGE_CONTROL_EXTRA ${debian}/conffiles ${debian}/postinst ${debian}/prerm ${debian}/postrm)

set(CPACK_DEBIAN_LIBMUSTER0_PACKAGE_NAME libmuster0)
set(CPACK_DEBIAN_LIBMUSTER0_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_LIBMUSTER0_DESCRIPTION "client for the service registry muster, for C
Registers instances, finds services, and picks an instance for each call. Any
language that can call functions of C can use it.")
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=")  # deploy/package turns that file on

set(CPACK_DEBIAN_LIBMUSTER-DEV_PACKAGE_NAME libmuster-dev)
set(CPACK_DEBIAN_LIBMUSTER-DEV_PACKAGE_SECTION libdevel)
set(CPACK_COMPONENT_LIBMUSTER-DEV_DEPENDS libmuster0)
set(CPACK_DEBIAN_LIBMUSTER-DEV_PACKAGE_DEPENDS libssl-dev zlib1g-dev)
set(CPACK_DEBIAN_LIBMUSTER-DEV_DESCRIPTION "client for the service registry muster, for C++
Registers instances, finds services, and picks an instance for each call. The
package has the library for C++, which needs GCC 16, and what is needed to
compile with that for C.")

set(CPACK_DEBIAN_MUSTER-SYNC_PACKAGE_NAME muster-sync)
set(CPACK_DEBIAN_MUSTER-SYNC_PACKAGE_SECTION net)
set(CPACK_DEBIAN_MUSTER-SYNC_DESCRIPTION "bridge between the service registry muster and other registries
Imports instances from Kubernetes, Consul and other clusters of muster. With
ZooKeeper and etcd it copies in both directions, so that services can move one
by one. It knows the layouts of Spring Cloud Zookeeper, Dubbo, go-zero and
etcd's resolver for gRPC.")
set(sync ${CMAKE_CURRENT_SOURCE_DIR}/sync)
set(CPACK_DEBIAN_MUSTER-SYNC_PACKAGE_CONTROL_EXTRA ${sync}/postinst ${sync}/prerm ${sync}/postrm)
include(CPack)

# The files of the Debian package muster-sync, which `deploy/package --sync` makes.
include(GNUInstallDirs)
set(in_package COMPONENT muster-sync EXCLUDE_FROM_ALL)
set(CMAKE_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
muster_compress(muster-sync.8 muster-sync.8.gz)
install(TARGETS muster_sync RUNTIME ${in_package})
muster_runtime(muster_sync muster-sync EXCLUDE_FROM_ALL)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/muster-sync.8.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 ${in_package})
install(FILES muster-sync@.service DESTINATION /lib/systemd/system ${in_package})
install(DIRECTORY DESTINATION /etc/muster-sync ${in_package})
install(FILES ${PROJECT_BINARY_DIR}/deploy/changelog.Debian.gz ../debian/copyright ../../LICENSE
  ../../docs/reference/muster-sync.md example.env DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/muster-sync ${in_package})

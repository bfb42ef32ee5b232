# A project of its own, which release.py configures. It declares the functional tests of the tree in RELEASE, as that
# release declared them. Its build folder then serves as theirs: installing from it installs the library of TODAY_BUILD.
cmake_minimum_required(VERSION 4.4)
project(previous LANGUAGES NONE)
enable_testing()
add_subdirectory(${RELEASE}/tests/functional functional)
install(SCRIPT ${TODAY_BUILD}/client/cpp/cmake_install.cmake ALL_COMPONENTS)

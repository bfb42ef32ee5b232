add_library(muster_config STATIC)
target_link_libraries(muster_config PUBLIC muster_proto PRIVATE tomlplusplus::tomlplusplus)
target_sources(muster_config PRIVATE
  as_meant.cpp
  bounded_file.cpp
  endpoint.cpp
  input_file.cpp
  keys.cpp
  load.cpp
  nearest.cpp
  printable.cpp
  reload.cpp
  toml_file.cpp
  unknown.cpp
  value.cpp
)
muster_batches(muster_config)
target_compile_options(muster_config PRIVATE ${MUSTER_LESS_OPTIMISED})  # it runs at a start or a reload

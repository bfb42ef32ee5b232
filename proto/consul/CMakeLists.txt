target_sources(muster_proto PRIVATE
  catalog_update.cpp
  field_reader.cpp
  filter/filter.cpp
  filter/parse.cpp
  filter/selectors.cpp
  index.cpp
  list_hash.cpp
  mapping.cpp
  read.cpp
  read_check.cpp
  scalars.cpp
  write.cpp
)

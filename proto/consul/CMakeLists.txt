target_sources(muster_proto PRIVATE
  field_reader.cpp
  filter/filter.cpp
  filter/parse.cpp
  filter/selectors.cpp
  index.cpp
  mapping.cpp
  read.cpp
  read_check.cpp
  scalars.cpp
  write.cpp
)

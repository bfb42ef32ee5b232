target_sources(muster_api PRIVATE
  batches.cpp
  document.cpp
  earlier_readers.cpp
  encode.cpp
  entry_out.cpp
  errors.cpp
  eureka_api.cpp
  live_document.cpp
  native_defaults.cpp
  negotiate.cpp
  path_names.cpp
  reads.cpp
  registration.cpp
  run.cpp
  status_page.cpp
  writes.cpp
)

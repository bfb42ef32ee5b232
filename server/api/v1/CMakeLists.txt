target_sources(muster_api PRIVATE
  registration.cpp
  deprecated_fields.cpp
  event_query.cpp
  long_poll.cpp
  native_api.cpp
  instance_document.cpp
  list_document.cpp
  parameters.cpp
  problems.cpp
  reads.cpp
  target.cpp
  watch_cursor.cpp
  watch_schedule.cpp
  watch_updates.cpp
  watches.cpp
  writes.cpp
)

target_sources(muster_app PRIVATE
  backlog.cpp
  bridge.cpp
  bridge_report.cpp
  connection.cpp
  forwarder.cpp
  list_reader.cpp
  outgoing_batch.cpp
  sender.cpp
  shared_ids.cpp
)

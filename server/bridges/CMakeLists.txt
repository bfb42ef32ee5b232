target_sources(muster_app PRIVATE
  eureka/backlog.cpp
  eureka/bridge.cpp
  eureka/bridge_report.cpp
  eureka/connection.cpp
  eureka/forwarder.cpp
  eureka/list_reader.cpp
  eureka/outgoing_batch.cpp
  eureka/sender.cpp
  eureka/shared_ids.cpp
)

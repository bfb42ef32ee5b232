target_sources(muster_api PRIVATE
  grpc_service.cpp
  grpc_session.cpp
  held_polls.cpp
  http_api.cpp
  lists.cpp
  naming.cpp
  parameters.cpp
  push_schedule.cpp
  registrations.cpp
  subscriptions.cpp
)

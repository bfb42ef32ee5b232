target_sources(muster_net PRIVATE
  port.cpp
  tcp_port.cpp
  udp_port.cpp
)

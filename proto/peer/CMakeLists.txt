target_sources(muster_proto PRIVATE
  beacon_state.cpp
  caller_report.cpp
  cbor_reader.cpp
  data_report.cpp
  decode.cpp
  encode.cpp
  hello.cpp
  record_reader.cpp
  record_writer.cpp
  notices.cpp
  watchers.cpp
)

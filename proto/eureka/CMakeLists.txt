target_sources(muster_proto PRIVATE
  batch.cpp
  builder.cpp
  json_outline.cpp
  read_json.cpp
  read_xml.cpp
  scalars.cpp
  service_url.cpp
  text.cpp
  write.cpp
  write_json.cpp
  write_xml.cpp
  xml_name.cpp
  xml_scan.cpp
)

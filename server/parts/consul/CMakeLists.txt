target_sources(muster_app PRIVATE part.cpp)

add_subdirectory(console)  # first, since Ninja makes its source before it starts api
add_subdirectory(api)
add_subdirectory(net)
add_subdirectory(app)
add_subdirectory(core)
add_subdirectory(store)

module overload_load

go 1.27

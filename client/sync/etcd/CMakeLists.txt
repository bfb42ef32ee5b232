# The registry etcd, and its layouts.

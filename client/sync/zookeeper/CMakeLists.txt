# The registry ZooKeeper, and its layouts.

package muster.spring.balancer;

/** What the registry says about an instance. Another incarnation is another process. No zone is the empty one. */
record Endpoint(InstanceKey key, long incarnation, int weight, String zone) {}

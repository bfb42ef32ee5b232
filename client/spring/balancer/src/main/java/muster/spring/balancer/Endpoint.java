package muster.spring.balancer;

/**
 * What the registry says about an instance.
 *
 * @param service its name at the nodes, which can differ from the name that calls use; null if the client does not tell
 * @param incarnation another one is another process
 * @param zone empty for none
 * @param share null while the service has no split
 */
record Endpoint(InstanceKey key, String service, long incarnation, int weight, String zone, Share share) {}

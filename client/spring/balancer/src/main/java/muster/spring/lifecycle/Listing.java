package muster.spring.lifecycle;

/** The instance's entry in the registry, through one client's API. Its methods may block, and may run together. */
interface Listing {
  /** Makes the entry match the present stage of the {@link Gate}. Returns false if it must be called again later. */
  boolean publish();

  /** Whether the service has another instance that is UP and lacks {@link Stage#MARK}. Throws if that is unknown. */
  boolean hasSuccessor();

  /** The name or address at which callers reach the instance, or null if the registry has none. */
  String host();
}

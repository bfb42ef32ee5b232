// The nodes' findings about an outage, in words. client/cli/outage_causes.hpp has the same table.

/** @type {Record<string, {present: string}>} The phrase continues "its instances". */
export const OUTAGE_CAUSE_WORDS = {
  failed: { present: 'have failed' },
  evicted: { present: 'were evicted' },
  no_response: { present: 'are not responding' },
  preserved: { present: 'send no heartbeats' },
  reported_down: { present: 'report DOWN' },
  drained: { present: 'are drained or out of service' },
  deregistered: { present: 'were deregistered' },
  starting: { present: 'are starting' },
};

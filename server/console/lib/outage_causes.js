// The nodes' findings about an outage, in words. client/cli/outage_causes.hpp has the same table.

/** @type {Record<string, {present: string, past: string}>} Both phrases continue "its instances". */
export const OUTAGE_CAUSE_WORDS = {
  failed: { present: 'have failed', past: 'failed' },
  evicted: { present: 'were evicted', past: 'were evicted' },
  no_response: { present: 'are not responding', past: 'did not respond' },
  preserved: { present: 'send no heartbeats', past: 'sent no heartbeats' },
  reported_down: { present: 'report DOWN', past: 'reported DOWN' },
  drained: { present: 'are drained or out of service', past: 'were drained or out of service' },
  deregistered: { present: 'were deregistered', past: 'were deregistered' },
  starting: { present: 'are starting', past: 'were starting' },
};

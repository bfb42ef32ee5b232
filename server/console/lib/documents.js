// The members of the documents of /v1 that the console reads. /openapi.json describes them.

/**
 * @typedef {{service: string, id: string}} Key
 * @typedef {{value: string, reason: string, by: string, until: string | null, owner?: string | null,
 *   forwarded?: boolean, drains?: Override[]}} Override
 * @typedef {{cause: string, since: string | null, by: string | null}} Why
 * @typedef {{instances: number, statuses: Record<string, number>, late: number, preserved: number,
 *   unreachable: number, drained: number, not_responding?: number, reserves?: {idle: number, in_use: number}}} Counts
 * @typedef {Counts & {health: string, eureka: number, gone_since?: string, flapping?: number,
 *   state?: string, own?: {instances: number, up: number}, outage?: {since: string, cause: string, failure: boolean},
 *   failover?: {since: string, served_by: string}, matched?: number}} ServiceState
 * @typedef {ServiceState & {name: string, own_states?: States, versions?: string[], tags?: string[],
 *   more_labels?: boolean}} Service
 * @typedef {Record<string, number>} States
 * @typedef {{total: number, services: Service[], next: string | null, suggestion?: string}} ServicePage
 * @typedef {Counts & {services: number, health: Record<string, number>, troubled: Service[],
 *   overdue_hosts: OverdueHost[], certificate: {expires_at: string} | null,
 *   service_states?: Record<string, number>}} Summary
 * @typedef {{address: string, host_name: string | null, health: string, instances: number, states: States,
 *   services: string[], services_total: number, absent_drains: number, drain: Override | null}} Host
 * @typedef {{total: number, health: Record<string, number>, hosts: Host[], next: string | null}} HostPage
 * @typedef {{address: string, host_name: string | null, instances: number, up: number}} OverdueHost
 *
 * @typedef {{kind: string, path?: string, service?: string, port?: number, interval_s: number,
 *   last?: {detail: string, at: string, node: string, confirmed_by: string | null}}} Check
 * @typedef {Key & {status: string, reported_status: string, override: Override | null,
 *   unreachable?: {since: string, reason: string}, not_probed?: {reason: string}, address: string | null,
 *   host_name: string | null, port: number | null, secure_port: number | null, zone: string | null,
 *   vip_address?: string, home_page_url?: string, status_page_url?: string, health_check_url?: string,
 *   secure_health_check_url?: string, metadata: Record<string, string>,
 *   metadata_overrides?: Record<string, {value: string | null, registered: string | null, since: string}>,
 *   lease: {interval_s: number, duration_s: number, state: string, renewed_at?: string, expires_at?: string,
 *     evidence?: string, reason?: string, successor?: {service: string, id: string}},
 *   share?: {percent: number, own_weight: number, drained: boolean},
 *   check?: Check, registered_at: string, api: string, home_node: string, why: Why[], exact?: boolean}} Instance
 * @typedef {{total: number, counts: Counts, instances: Instance[], services: Record<string, ServiceState>,
 *   next: string | null, exact?: number, suggestion?: string}} InstancePage
 * @typedef {{overrides: (Key & Override & {address?: string | null})[], total: number}} Overrides
 *
 * @typedef {{number: number, at: string, cause: string, service?: string, id?: string, kind?: string, name?: string,
 *   by: string | null, node_address: string | null, reason?: string | null, until?: string | null,
 *   old_status?: string | null, new_status?: string | null, changed?: string[], old_weight?: unknown,
 *   new_weight?: unknown, address?: string | null, absent_id?: string, away_since?: string | null,
 *   finding?: string, remark?: string, forwarded?: boolean, version?: string,
 *   previous_version?: string, reserve?: boolean, began_at?: string, served_by?: string}} RegistryEvent
 * @typedef {{from: string, until: string, reason: string}} Gap
 * @typedef {{events: RegistryEvent[], previous: number | null, kept_since: string, next: number, dropped: boolean,
 *   node: string, boot: number, gaps: Gap[], partial: boolean}} EventPage
 * @typedef {{service: string | null, guess: boolean, address: string}} CallEnd
 * @typedef {{name: string, suggestion: string | null, called_by: CallEnd[]}} UnknownName
 * @typedef {{called_by: CallEnd[], calls: CallEnd[], unknown_names: UnknownName[] | null, truncated: boolean,
 *   restricted: boolean, streams_of_all: number, missing_nodes: {node_address: string, reason: string}[]}} Calls
 *
 * @typedef {{kind: string, name: string, reason: string, since: string, until: string, evicting: boolean,
 *   node_address: string, released_by: string | null, preserved_count: number, preserved: Key[]}} Preservation
 * @typedef {{scopes: Preservation[]}} Preservations
 * @typedef {{address: string, node: string, version?: string, state: string, unreachable_since: string | null,
 *   ready: boolean, leases: number, registry: string, differing_settings?: string[] | null,
 *   former?: boolean}} Peer
 * @typedef {{endpoint: string, state: string, node?: string, reason?: string}} PeerEndpoint
 * @typedef {{instances: number, examples: {service: string, id: string}[]}} Renewing
 * @typedef {Renewing & {url: string, state: string, reason?: string, backlog: number, backlog_ms: number,
 *   addresses: string[], in_use: boolean}} JavaPeer
 * @typedef {{address: string, node: string, cluster: string, state: string, isolated: boolean, expected: number,
 *   nodes: string[], peers: Peer[], refused: {remote: string, address?: string, reason: string}[],
 *   eureka_peers?: JavaPeer[], eureka_others?: (Renewing & {address: string})[],
 *   addresses: {address: string, state: string, reason?: string, endpoints: PeerEndpoint[]}[]}} Peers
 * @typedef {{names: string[], severity: string, node: string | null, summary: string, detail: string | null,
 *   since: string | null, node_absent: boolean, advice: string | null, section: string | null,
 *   services?: string[]}} Alert
 * @typedef {{host?: string, service?: string, summary: string, at: string, detail: string, advice: string,
 *   only_service?: string}} Note
 * @typedef {Key & {failures: number, crashes: number, since: string, last_failure: string, until: string,
 *   version: string | null, previous_version: string | null, current_version: string | null}} Flapping
 * @typedef {{address: string | null, host_name: string | null, instances: number, absent: number, endless: number,
 *   since: string, until: string | null, forgotten: boolean, by: string[], reasons: string[],
 *   new_instances?: {until: string, drained: Key[], total: number}, example: Key & Override}} DrainedHost
 * @typedef {Key & {avoided_by: number, callers: number, text: string}} Avoided
 * @typedef {{version: string | null, share: number, present_share: number, instances: number, up: number,
 *   calls: number, failures: number, verdict: string | null}} SplitGroup
 * @typedef {{service: string, guard: boolean, by: string, since: string, versions: SplitGroup[],
 *   notes: string[]}} Split
 * @typedef {{alerts: Alert[], notes: Note[], flapping: Flapping[], flapping_total: number, drains: DrainedHost[],
 *   drains_total: number, warnings: string[], started_empty: boolean, avoided: Avoided[], splits: Split[]}} Alerts
 * @typedef {{content: string, peers: {node: string, registry: string,
 *   last_comparison: {ended_ms_ago: number, examples: Key[]} | null}[]}} Diff
 * @typedef {{id: string, node_address: string, version: string, build: string, started: string, address: string,
 *   port: number, warnings: string[],
 *   config: Record<string, {value: unknown, source: string, reloadable: boolean}>}} OwnNode
 * @typedef {{access_control: boolean, identity: string | null, authenticated_by: string | null,
 *   roles: string[], drain_owner: string, host_drain_owner: string}} Whoami
 */
export {};

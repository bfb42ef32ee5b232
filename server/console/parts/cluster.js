// What this node knows about the others: their states, and what an operator should look at.
/** @import {Alert, Alerts, OwnNode, Peer, Peers} from '../lib/documents.js' */
/** @import {Item, Look} from './layout.js' */
import { retireButton } from '../actions/retire.js';
import { read } from '../lib/api.js';
import { differingNodes } from '../lib/differences.js';
import { h } from '../lib/dom.js';
import { href } from '../lib/place.js';
import { session } from '../lib/session.js';
import { moment, sentence } from '../lib/text.js';
import { link } from './layout.js';

/** @typedef {{key: string, address: string, state: string, look: Look, peer?: Peer}} Member */

/** @type {Record<string, Look>} */
const NODE_LOOKS = {
  self: { tone: 'good', icon: 'up', word: 'This node' },
  isolated: { tone: 'warn', icon: 'warning', word: 'This node, isolated' },
  linked: { tone: 'good', icon: 'up', word: 'In sync' },
  starting: { tone: 'paused', icon: 'starting', word: 'Starting' },
  differs: { tone: 'warn', icon: 'warning', word: 'Differs' },
  relayed: { tone: 'warn', icon: 'changed', word: 'Relayed' },
  unreachable: { tone: 'bad', icon: 'unreachable', word: 'Unreachable' },
  left: { tone: 'quiet', icon: 'gone', word: 'Shut down' },
};

/** @type {Record<string, string>} */
const COMPARISONS = {
  differs: 'has other content',
  it_lacks_writes: 'lacks writes of this node',
  we_lack_writes: 'has writes that this node lacks',
  both_lack_writes: 'lacks writes, and has some that this node lacks',
};

/** @param {Peer} peer @param {Set<string>} differing */
function lookOfPeer({ node, state, ready }, differing) {
  if (state !== 'linked') return NODE_LOOKS[state];
  if (!ready) return NODE_LOOKS.starting;
  return differing.has(node) ? NODE_LOOKS.differs : NODE_LOOKS.linked;
}

/** This node, its peers, and configured addresses at which it has never found a node.
 * @param {Peers} peers @param {OwnNode} own @param {Set<string>} differing @returns {Member[]} */
function membersOf(peers, own, differing) {
  const address = peers.address === peers.node ? `${own.address}:${own.port}` : peers.address;
  const self = { key: 'self', address, state: 'self', look: peers.isolated ? NODE_LOOKS.isolated : NODE_LOOKS.self };
  const known = peers.peers.filter(({ former }) => !former).map((peer) =>
    ({ key: peer.node, address: peer.address, state: peer.state, look: lookOfPeer(peer, differing), peer }));
  const unmet = peers.addresses
    .flatMap((entry) => (entry.endpoints.length ? entry.endpoints : [{ ...entry, endpoint: entry.address }]))
    .filter(({ endpoint, state }) =>
      state !== 'connected' && state !== 'ourselves' && !known.some((one) => one.address === endpoint))
    .slice(0, Math.max(0, peers.expected - known.length))
    .map(({ endpoint }) => ({ key: endpoint, address: endpoint, state: 'unreachable', look: NODE_LOOKS.unreachable }));
  return [self, ...[...known, ...unmet].sort((a, b) => a.address.localeCompare(b.address, 'en', { numeric: true }))];
}

/** @param {Member} member */
export function comparisonText({ peer, look }) {
  if (peer?.state !== 'linked') return null;
  if (peer.registry === 'equal') return 'equal';
  return look === NODE_LOOKS.linked ? 'writes under way' : COMPARISONS[peer.registry];
}

/** @param {Alert} alert */
export const alertLink = ({ names, section }) => link(`troubleshooting.html#${section ?? ''}`, names.join(', '));

/** The node decides what alerts, so that this page agrees with the command and with Prometheus.
 * @param {Alert} alert @returns {Item} */
function alertItem(alert) {
  const { severity, node, summary, node_absent: absent, detail, since, advice } = alert;
  const cure = advice?.replace(/run `muster retire .*`/, 'retire it')
    .split('`').map((part, index) => (index % 2 ? h('code', null, part) : part));
  return {
    key: summary + detail,
    tone: severity === 'critical' ? 'bad' : 'warn',
    icon: absent ? 'unreachable' : 'warning',
    title: summary,
    text: [detail && `${sentence(detail)} `, since && ['Its last message arrived at ', moment(since), '. '], cure, ' ',
      alertLink(alert)],
    aside: absent && node && retireButton('node', node),
  };
}

/** What no alert covers, or none yet. @param {Member} member @param {OwnNode} own @param {Alert[]} alerts
 * @returns {Item[]} */
function problemsOf({ key, address, look, peer }, own, alerts) {
  /** @type {Item[]} */
  const found = [];
  const { tone, icon } = NODE_LOOKS.differs;
  /** @param {string} what @param {Item['text']} text */
  const add = (what, text) =>
    found.push({ key: key + what, tone, icon, title: ['Node ', link(href(['nodes']), address), ` ${what}`], text });
  if (!peer) return found;
  if (look === NODE_LOOKS.differs && !alerts.some(({ names }) => names.includes('MusterRegistriesDiffer'))) {
    add('has another registry', `It ${COMPARISONS[peer.registry] ?? COMPARISONS.differs}.`);
  }
  if (peer.version && peer.version !== own.version) {
    add('has another version', `It runs ${peer.version}, and this node ${own.version}.`);
  }
  return found;
}

/** @param {Awaited<ReturnType<typeof loadCluster>>} cluster @returns {Item[]} */
export function clusterProblems({ members, peers, own, alerts, warnings }) {
  /** @param {string} title @param {string} text @returns {Item} */
  const warning = (title, text) => ({ key: title + text, tone: 'warn', icon: 'warning', title, text: sentence(text) });
  const subject = (/** @type {string} */ text) =>
    (/^the certificate expire/.test(text) ? 'The certificate of this node needs renewal' : 'This node has a warning');
  return [
    ...alerts.map(alertItem),
    ...members.flatMap((member) => problemsOf(member, own, alerts)),
    ...peers.refused.slice(0, 5).map((one) =>
      warning(`A link with ${one.address ?? one.remote} was refused`, one.reason)),
    ...warnings.map((text) => warning(subject(text), text)),
  ];
}

/** @returns {Promise<Alerts & {peers: Peers, own: OwnNode, members: Member[]}>} */
export async function loadCluster() {
  const [peers, own, diff, alerts] = await Promise.all([read('peers'), read('node'), read('diff'), read('alerts')]);
  session.otherNodes = peers.nodes;
  return { ...alerts, peers, own, members: membersOf(peers, own, differingNodes(diff)) };
}

// Loads the page that the URL names, once a second while the tab is visible, and paints it.
/** @import {Place} from './lib/place.js' */
/** @import {Page} from './parts/layout.js' */
import { closeOutdatedDialog } from './actions/dialog.js';
import { signInPage, signOut, unknownPasswordPage } from './actions/sign_in.js';
import { hasStatus, hasToken, messageOf, read } from './lib/api.js';
import { h, render, visible } from './lib/dom.js';
import { here, href } from './lib/place.js';
import { may, session } from './lib/session.js';
import { stopped } from './lib/text.js';
import { events } from './pages/events.js';
import { host } from './pages/host.js';
import { hosts } from './pages/hosts.js';
import { instance } from './pages/instance.js';
import { instances } from './pages/instances.js';
import { nodes } from './pages/nodes.js';
import { overview } from './pages/overview.js';
import { service } from './pages/service.js';
import { services } from './pages/services.js';
import { chooseTheme, frame, resetSearch } from './parts/frame.js';
import { heading, link } from './parts/layout.js';

const PERIOD_MS = 1000;
const PAUSE_MIN_MS = 250; // a slow node gets a rest between two polls
const SILENCE_MS = 2500;

/** @type {Record<string, ((place: Place) => Promise<Page>)[]>} by the first part of the path, then by its length */
const PAGES = {
  '': [overview], services: [services, service, instance], instances: [instances], hosts: [hosts, host],
  events: [events], nodes: [nodes],
};

/** @type {{page: Page, hash: string, path: string, cursor: string, at: number} | null} the last page that was loaded */
let shown = null;
/** @type {{since: number} | null} the poll whose result is wanted */
let polling = null;
/** @type {{text: string, hash: string, final: boolean} | null} `final`: the request itself is wrong */
let failure = null;
let timer = 0;

/** @param {string} title @param {import('./lib/dom.js').Child} below @returns {Page} */
const notice = (title, below) => ({ title, view: () => heading({ title, below }) });

/** @param {Place} place @returns {Promise<Page>} */
async function load(place) {
  const identify = async () => (session.who = await read('whoami'));
  // Without the role, the requests of a page would only fill the audit log.
  const known = may('read');
  if (!known) await identify();
  if (!may('read')) return signInPage();
  const [section = '', ...rest] = place.path;
  if (!Object.hasOwn(PAGES, section)) return notice('No such page', link(href([]), 'Go to the overview'));
  const pages = PAGES[section];
  const [page, identified] = [pages[Math.min(rest.length, pages.length - 1)](place), known && identify()];
  await Promise.allSettled([page, identified]);
  await identified;
  return may('read') ? page : signInPage();
}

function paint() {
  closeOutdatedDialog();
  if (shown?.path && !may('read')) shown = { ...shown, page: signInPage(), path: '' }; // even if the node is down
  const silent = polling !== null && Date.now() - polling.since > SILENCE_MS;
  const problem = failure?.text ?? (silent ? 'The node does not respond.' : '');
  // The last view stays until the next one has arrived, but must not pass for it.
  const missing = shown?.hash !== location.hash && (silent || failure?.hash === location.hash);
  const retrying = ['The page keeps trying. ', link(href(['nodes']), 'See the nodes')];
  const page = missing
    ? notice('This view has no data', [`${stopped(problem)} `, !failure?.final && retrying])
    : shown?.page;
  const ageMs = shown && !missing ? Date.now() - shown.at : null;
  render(/** @type {Element} */ (document.getElementById('console')),
    frame(page ? page.view() : h('p.note', null, 'Loading…'), { problem, ageMs }));
  if (page) document.title = `${problem && !missing ? 'Old data: ' : ''}${visible(page.title)} · muster`;
}

/** @param {Page} page @param {Place} place @param {string} hash @param {number} at */
function show(page, place, hash, at) {
  const before = shown;
  const pager = document.activeElement?.closest('.pager');
  const list = pager?.closest('.card');
  const cursor = place.query.after ?? place.query.before;
  shown = { page, hash, path: may('read') ? href(place.path) : '', cursor, at };
  failure = null;
  paint();
  if (!before || (before.hash === hash && before.path === shown.path)) return;
  const { activeElement } = document;
  const moved = before.path !== shown.path || (!pager && activeElement === document.body);
  if (moved) scrollTo(0, 0);
  else if (before.cursor !== shown.cursor) list?.scrollIntoView(); // the next page of a list is read from its start
  const losesFocus = moved ? activeElement?.id !== 'search' : activeElement === document.body;
  if (losesFocus) document.querySelector('h1')?.focus({ preventScroll: true });
}

async function poll() {
  clearTimeout(timer);
  if (document.hidden && shown) return;
  const [place, { hash }, own] = [here(), location, { since: Date.now() }];
  polling = own;
  const result = await load(place).then((page) => ({ page, error: null }), (error) => ({ page: null, error }));
  if (polling !== own) return;
  polling = null;
  timer = window.setTimeout(poll, Math.max(PAUSE_MIN_MS, own.since + PERIOD_MS - Date.now()));
  if (result.page) return show(result.page, place, hash, own.since);
  if (hasStatus(result.error, 401) && hasToken()) return signOut(messageOf(result.error));
  if (hasStatus(result.error, 401)) {
    clearTimeout(timer); // each further attempt would count as a wrong token
    return show(unknownPasswordPage(), place, hash, own.since);
  }
  failure = { text: messageOf(result.error), hash, final: [400, 403].some((code) => hasStatus(result.error, code)) };
  paint();
}

addEventListener('hashchange', () => {
  resetSearch();
  poll();
  paint();
});
document.addEventListener('visibilitychange', poll);
document.addEventListener('keydown', (event) => {
  const typing = event.target instanceof Element && event.target.closest('input:not([type=checkbox]), select, dialog');
  const box = document.getElementById('search');
  if (event.key !== '/' || event.ctrlKey || event.metaKey || typing || !(box instanceof HTMLInputElement)) return;
  event.preventDefault();
  box.focus();
  box.select();
});
// While a poll hangs, the age of the data must go on counting.
setInterval(() => polling && !document.hidden && paint(), PERIOD_MS);

Object.assign(session, { repaint: paint, refresh: poll });
chooseTheme(false);
poll();
paint();

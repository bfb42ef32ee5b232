// What surrounds every page: navigation, search, the age of the data, and who is signed in.
/** @import {Child} from '../lib/dom.js' */
import { message } from '../actions/dialog.js';
import { signIn, signOut } from '../actions/sign_in.js';
import { hasToken, node } from '../lib/api.js';
import { h } from '../lib/dom.js';
import { here, href } from '../lib/place.js';
import { may, session } from '../lib/session.js';
import { at, duration, now } from '../lib/text.js';
import { icon } from './icons.js';
import { button, callout, link, outsideLink } from './layout.js';

const SECTIONS = {
  '': 'Overview', services: 'Services', instances: 'Instances', hosts: 'Hosts', events: 'Events', nodes: 'Nodes',
};
const TYPING_PAUSE_MS = 150;

/** Other pages have their own filter with this name. */
const searched = () => (here().path[0] === 'instances' && here().query.q) || '';

const search = { typed: searched(), timer: 0 };

/** Call it when the user has followed a link. */
export function resetSearch() {
  clearTimeout(search.timer);
  search.typed = searched();
}

function showResults() {
  clearTimeout(search.timer);
  // A search is one step in the history, however many letters it has.
  const change = searched() ? 'replaceState' : 'pushState';
  history[change](null, '', href(['instances'], { q: search.typed.trim() }));
  session.refresh();
}

function searchBox() {
  const oninput = (/** @type {any} */ event) => {
    search.typed = event.target.value;
    clearTimeout(search.timer);
    search.timer = window.setTimeout(showResults, TYPING_PAUSE_MS);
    session.repaint();
  };
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    showResults();
  };
  return h('form.search', { role: 'search', onsubmit },
    icon('search'),
    h('input', {
      id: 'search', type: 'search', value: search.typed, oninput, autocomplete: 'off',
      autocapitalize: 'off', spellcheck: 'false', placeholder: 'Name, id, address, zone, metadata',
      'aria-label': 'Search', 'aria-keyshortcuts': '/',
    }),
    h('kbd', { 'aria-hidden': 'true' }, '/'));
}

/** @param {boolean} toggle otherwise it applies the stored choice */
export function chooseTheme(toggle) {
  const { style } = document.documentElement;
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const other = (style.colorScheme || system) === 'dark' ? 'light' : 'dark';
  if (toggle) style.colorScheme = other === system ? '' : other;
  try {
    if (toggle) localStorage.setItem('muster theme', style.colorScheme);
    else style.colorScheme = localStorage.getItem('muster theme') ?? '';
  } catch {
    // Without storage, the choice lasts until a reload.
  }
}

function account() {
  const { who } = session;
  if (!who?.access_control) return null;
  const small = { class: 'small', key: 'account' };
  return [
    who.identity && h('span.identity', { title: `Roles: ${who.roles.join(', ')}` },
      who.identity, !who.roles.some((role) => role !== 'read') && ', read only'),
    hasToken() ? button('Sign out', () => signOut(), small) : may('read') && button('Sign in', signIn, small),
  ];
}

/** @typedef {{problem: string, ageMs: number | null}} Freshness `ageMs` is null while the view has no data */

/** @param {Freshness} freshness */
function banners({ problem, ageMs }) {
  const stale = problem && ageMs !== null;
  return h('div.banners', { role: 'alert' },
    stale && callout('bad', h('b', null, problem),
      // Screen readers would repeat the alert each second.
      h('span', { 'aria-live': 'off' }, ` What you see is ${duration(ageMs)} old, from `,
        at(new Date(now() - ageMs).toISOString()), '.'), ' The page keeps trying.',
      session.otherNodes.slice(0, 2).map((url, n) => [n ? ' or ' : ' Other nodes: ', outsideLink(`${url}/ui/`)])),
    !problem && node.isolated && may('read') && callout('warn', h('b', null, 'This node is isolated.'),
      ' Its data may be old, and changes that you make here reach the others only later. ',
      link(href(['nodes']), 'See the nodes')));
}

/** @param {Child} content @param {Freshness} freshness */
export function frame(content, freshness) {
  const { problem, ageMs } = freshness;
  const section = here().path[0] ?? '';
  const onclick = () => chooseTheme(true);
  const pulse = problem ? (ageMs === null ? 'No data' : `${duration(ageMs)} old`) : 'Live';
  return [
    h('header.top', null, h('div.bar', null,
      button('Skip to the content', () => document.querySelector('h1')?.focus(), { class: 'skip' }),
      h('a.brand', { href: href([]) }, h('img', { src: 'icon.svg', alt: '', width: 24, height: 24 }), 'muster'),
      may('read') && [
        h('nav.sections', { 'aria-label': 'Sections' }, Object.entries(SECTIONS).map(([name, text]) =>
          h('a', { href: href([name]), 'aria-current': name === section && 'page' }, text))),
        searchBox(),
      ],
      h('div.tools', null,
        may('read') && h(`span.pulse.${problem ? 'bad' : 'good'}`, null, pulse),
        account(),
        h('button.round', { type: 'button', 'aria-label': 'Switch between light and dark', onclick },
          icon('theme'))))),
    h('main', { key: 'main', class: problem && ageMs !== null && 'stale' },
      banners(freshness),
      h('div.page', null, content),
      h('div.message', { role: 'status' }, performance.now() < message.until && h('p', null, message.text))),
  ];
}

// Runs the console's history without a browser. The argument is a copy of server/console that Node reads as modules.
// Each line of the input names a node. The response is what the console knows after some polls of it.
import { createInterface } from 'node:readline';

const POLLS = 8;
globalThis.location = { href: 'http://127.0.0.1/ui/', hash: '' };
const from = (name) => import(`${process.argv[2]}/${name}.js`);
const [{ root }, { textOf }, { session }, { loadHistory }, { loadEvents }, { tracksOf, versionsOf }, { story }] =
  await Promise.all(['lib/api', 'lib/dom', 'lib/session', 'history/load', 'history/load_events', 'history/spans',
    'history/story'].map(from));

for await (const url of createInterface({ input: process.stdin })) {
  root.href = url;
  session.who = { visit: (session.who?.visit ?? 0) + 1 }; // another user starts without events
  let past;
  for (let polls = 0; polls < POLLS && (!past || past.previous); ++polls) past = await loadEvents({}, 'day');
  const tracks = tracksOf(past, [], false, { from: past.since, until: Date.now() });
  const strips = Object.fromEntries(tracks.map((track) =>
    [track.id, { versions: versionsOf(track), states: track.spans.map(({ state }) => state) }]));
  console.log(JSON.stringify({ strips, text: textOf(story(await loadHistory({}, 'day'))) }));
}

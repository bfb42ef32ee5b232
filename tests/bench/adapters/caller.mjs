/** Makes the requests of compare.py's plan with the Node client, and prints their CPU seconds. */
import { Client } from '../../../client/node/index.js';

const plan = JSON.parse(process.argv[2]);
const client = new Client({ callConnectTimeoutMs: 60_000 });

async function secondsOf(get, hosts) {
  let next = 0;
  const work = async () => {
    while (next < plan.requests) await (await get(`${hosts[next % hosts.length]}/items/${next++}`)).text();
  };
  const began = process.cpuUsage();
  await Promise.all(Array.from({ length: plan.inFlight }, work));
  const { user, system } = process.cpuUsage(began);
  return (user + system) / 1e6;
}

const rounds = [];
while (rounds.length < plan.rounds) {
  const alone = await secondsOf(fetch, plan.urls);
  rounds.push([alone, await secondsOf(client.fetch, ['http://orders']), await secondsOf(client.fetch, plan.urls)]);
}
console.log(JSON.stringify(rounds));

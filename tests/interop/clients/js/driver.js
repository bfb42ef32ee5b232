// Runs eureka-js-client with the driver protocol of ../README.md.
const { Eureka } = require('eureka-js-client');
const readline = require('readline');

const [base, app, port, delta] = process.argv.slice(2);
const interval = Number(process.env.MUSTER_INTERVAL_S ?? 1);
const duration = Number(process.env.MUSTER_LEASE_S ?? 3);
const emit = (value) => process.stdout.write(`${JSON.stringify(value)}\n`);
const log = (...words) => process.stderr.write(`${words.join(' ')}\n`);

const client = new Eureka({
  logger: { debug: log, info: log, warn: log.bind(null, 'WARN'), error: log.bind(null, 'ERROR') },
  shouldUseDelta: delta === 'delta',
  instance: {
    app,
    instanceId: `js:${app}:${port}`,
    hostName: '127.0.0.1',
    ipAddr: '127.0.0.1',
    port: { $: Number(port), '@enabled': true },
    vipAddress: app.toLowerCase(),
    metadata: { language: 'javascript' },
    leaseInfo: { renewalIntervalInSecs: interval, durationInSecs: duration },
    dataCenterInfo: { '@class': 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo', name: 'MyOwn' },
  },
  eureka: {
    serviceUrls: { default: [`${base}/v2/apps/`] },
    heartbeatInterval: 1000 * interval,
    registryFetchInterval: 500,
    filterUpInstances: false,
    maxRetries: 1000, // the daemon restarts while the client runs
    requestRetryDelay: 100,
  },
});

let quitting = false; // the end of the input must not cut off the cancel
const commands = {
  // Reads the lists by VIP address. With deltas, those by application are wrong: ../README.md has the details.
  find: (name) => emit({ found: client.getInstancesByVipAddress(name.toLowerCase()).map((one) => (
    { id: one.instanceId || one.hostName, status: one.status, port: Number(one.port.$), metadata: one.metadata })) }),
  quit: () => {
    quitting = true;
    client.stop((error) => process.exit(error ? 1 : 0));
  },
};

client.start((error) => {
  if (error) {
    log(error);
    process.exit(1);
  }
  emit({ ready: true, id: `js:${app}:${port}`, can: [] });
  readline.createInterface({ input: process.stdin }).on('line', (line) => {
    const [command, argument] = line.split(' ');
    commands[command](argument);
  }).on('close', () => {
    if (!quitting) process.exit(0);
  });
});

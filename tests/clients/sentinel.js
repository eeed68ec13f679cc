// Writes through ioredis or node-redis in Sentinel mode: sentinel.js MODULE.
// See test_sentinel_clients.
const fs = require("fs");
const { setTimeout: sleep } = require("timers/promises");

const setup = JSON.parse(process.env.SENTINEL_SETUP);
const password = setup.password ?? undefined;
const tls = setup.ca ? { ca: fs.readFileSync(setup.ca) } : undefined;
const report = (error) => console.log("failed", String(error));

async function connectIoredis(Redis) {
  const client = new Redis({
    name: "mymaster", sentinels: setup.nodes, password, sentinelPassword: password,
    tls, sentinelTLS: tls, enableTLSForSentinelMode: Boolean(tls),
  });
  client.on("error", report);
  return (number) => client.rpush(setup.key, number);
}

async function connectNodeRedis({ createSentinel }) {
  const options = () => ({ password, socket: tls && { tls: true, ...tls } });
  const client = createSentinel({
    name: "mymaster", sentinelRootNodes: setup.nodes,
    nodeClientOptions: options(), sentinelClientOptions: options(),
  });
  client.on("error", report);
  await client.connect();
  return (number) => client.rPush(setup.key, String(number));
}

async function main(name) {
  const write = await (name === "ioredis" ? connectIoredis : connectNodeRedis)(require(name));
  for (let number = 0; ; number++) {
    const started = Date.now() / 1000;
    await write(number).then(
      () => console.log("acknowledged", number, started, Date.now() / 1000), report);
    await sleep(20);
  }
}

main(process.argv[2]);

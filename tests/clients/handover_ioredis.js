// ioredis in every mode: handover_ioredis.js PORT PEER_PORT
// Prints a line for each round, until it is killed. The subscriber and the
// blocked client connect to PEER_PORT.
const assert = require("assert");
const { on } = require("events");
const Redis = require("ioredis");

function connect(port) {
  const client = new Redis(Number(port), "127.0.0.1");
  client.on("close", () => assert.fail("a connection was closed"));
  return client;
}

/** Returns a function that awaits the next message. */
async function subscribe(client, channel) {
  const messages = on(client, "message");
  await client.subscribe(channel);
  return async () => (await messages.next()).value[1];
}

async function main(port, peerPort) {
  const [plain, tracking, target] = [port, port, port].map(connect);
  const blocked = connect(peerPort);
  const nextNews = await subscribe(connect(peerPort), "js-news");
  const targetId = await target.client("ID");
  const nextInvalidation = await subscribe(target, "__redis__:invalidate");
  await tracking.client("TRACKING", "ON", "REDIRECT", targetId);
  while ((await plain.pubsub("NUMSUB", "js-news"))[1] === 0)
    await plain.ping();
  for (let n = 1; ; n++) {
    const job = blocked.blpop("js-jobs", 0);
    await tracking.get("js-cached");
    await plain.set("js-cached", n);
    await plain.publish("js-news", n);
    const piped = await plain.pipeline(
      Array.from({ length: 10 }, () => ["incr", "js-piped"])).exec();
    assert.deepStrictEqual(piped[9], [null, 10 * n]);
    await plain.watch("js-checked");
    assert.strictEqual(Number(await plain.get("js-checked")), n - 1);
    assert.deepStrictEqual(
      await plain.multi().incr("js-checked").exec(), [[null, n]]);
    await plain.rpush("js-jobs", n);
    assert.deepStrictEqual(await job, ["js-jobs", String(n)]);
    assert.strictEqual(await nextNews(), String(n));
    assert.strictEqual(await nextInvalidation(), "js-cached");
    console.log(n);
  }
}

main(...process.argv.slice(2));

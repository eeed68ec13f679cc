// The cluster client of ioredis: see ../test_shard_clients.
const { once } = require("events");
const { Cluster } = require("ioredis-6");
const { ADD, KEYS, TAGS, ca, main, password, seeds, sleep } = require("./common");

const connect = (options) =>
  new Cluster(seeds, { redisOptions: { password, tls: { ca } }, ...options })
    .on("error", () => {});
const cluster = connect();

async function workOn(tag, blocker, subscriber) {
  const popped = blocker.blpop(`${tag}none`, `${tag}list`, 0);
  const pipeline = cluster.pipeline();
  KEYS.forEach((key, i) => pipeline.set(tag + key, i).incr(tag + key));
  await subscriber.ssubscribe(tag);
  const message = once(subscriber, "smessage");
  await sleep(50);
  return [
    await pipeline.exec(),
    await cluster.multi().incr(`${tag}n`).get(`${tag}n`).exec(),
    await cluster.add(`${tag}n`),
    await cluster.rpush(`${tag}list`, "x"), await popped,
    await cluster.xgroup("CREATE", `${tag}s`, "g", "$", "MKSTREAM"),
    await cluster.xadd(`${tag}s`, "1-1", "f", "v"),
    await blocker.xreadgroup("GROUP", "g", "c", "BLOCK", 0, "STREAMS", `${tag}s`, ">"),
    await cluster.xpending(`${tag}s`, "g"),
    await cluster.xack(`${tag}s`, "g", "1-1"),
    await cluster.spublish(tag, "hello"), await message,
  ];
}

async function work() {
  const blocker = connect();
  const subscriber = connect({ shardedSubscribers: true });
  await Promise.all([cluster, blocker, subscriber].map((client) => once(client, "ready")));
  cluster.defineCommand("add", { numberOfKeys: 1, lua: ADD });
  const results = [
    await Promise.all(KEYS.map((key) => cluster.incr(key))),
    await cluster.mget("a", "b").catch((error) => error.message),
  ];
  for (const tag of TAGS) results.push(await workOn(tag, blocker, subscriber));
  return results;
}

main(work, (prefix, i) => cluster.set(prefix + i, i));

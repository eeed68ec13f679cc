// The cluster client of node-redis: see ../test_shard_clients.
const { createCluster } = require("redis-6");
const { ADD, KEYS, TAGS, ca, main, password, seeds, sleep } = require("./common");

const connect = () => createCluster({
  rootNodes: seeds.map((socket) => ({ socket })),
  defaults: { password, socket: { tls: true, ca } },
}).on("error", () => {}).connect();

async function workOn(cluster, tag, blocker) {
  const popped = blocker.blPop([`${tag}none`, `${tag}list`], 0);
  let onMessage;
  const message = new Promise((resolve) => { onMessage = resolve; });
  await cluster.sSubscribe(tag, onMessage);
  await sleep(50);
  return [
    await cluster.multi().incr(`${tag}n`).get(`${tag}n`).execAsPipeline(),
    await cluster.multi().incr(`${tag}n`).get(`${tag}n`).exec(),
    await cluster.evalSha(await cluster.scriptLoad(ADD), { keys: [`${tag}n`] }),
    await cluster.rPush(`${tag}list`, "x"), await popped,
    await cluster.xGroupCreate(`${tag}s`, "g", "$", { MKSTREAM: true }),
    await cluster.xAdd(`${tag}s`, "1-1", { f: "v" }),
    await blocker.xReadGroup("g", "c", { key: `${tag}s`, id: ">" }, { BLOCK: 0 }),
    await cluster.xPending(`${tag}s`, "g"),
    await cluster.xAck(`${tag}s`, "g", "1-1"),
    await cluster.sPublish(tag, "hello"), await message,
  ];
}

async function work(cluster) {
  const blocker = await connect();
  const results = [
    await Promise.all(KEYS.map((key) => cluster.incr(key))),
    await cluster.sUnion(["a", "b"]).catch((error) => error.message),
  ];
  for (const tag of TAGS) results.push(await workOn(cluster, tag, blocker));
  return results;
}

connect().then((cluster) =>
  main(() => work(cluster), (prefix, i) => cluster.set(prefix + i, `${i}`)));

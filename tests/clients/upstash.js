// @upstash/redis and @upstash/ratelimit, with only a URL and a token:
// upstash.js URL TOKEN commands|limits|messages|loop
const assert = require("assert");
const { Redis } = require("@upstash/redis");
const { Ratelimit } = require("@upstash/ratelimit");

const [url, token, part] = process.argv.slice(2);
const same = assert.deepStrictEqual;

async function useTypes(redis) {
  const user = { name: "Zoë 😀", tags: ["a"], admin: false };
  same(await redis.set("user", user, { ex: 100 }), "OK");
  same(await redis.set("user", 1, { nx: true }), null);
  await redis.mset({ ok: "OK", n: 1.5, flag: true });
  same(await redis.mget("user", "ok", "n", "flag", "none"),
    [user, "OK", 1.5, true, null]);
  await redis.hset("hash", { a: 1, b: user });
  same(await redis.hgetall("hash"), { a: 1, b: user });
  await redis.zadd("board", { score: 2, member: "x" }, { score: 1, member: "y" });
  same(await redis.zrange("board", 0, -1, { withScores: true }), ["y", 1, "x", 2]);
  await redis.rpush("jobs", "a", "b");
  same(await redis.lpop("jobs", 2), ["a", "b"]);
  await redis.xadd("log", "1-1", { event: "up" });
  same(await redis.xrange("log", "-", "+"), { "1-1": { event: "up" } });
  same((await redis.xread("log", "0")).length, 1);
  await redis.json.set("doc", "$", user);
  same(await redis.json.arrappend("doc", "$.tags", '"b"'), [2]);
  same(await redis.json.get("doc", "$.tags"), [["a", "b"]]);
  same(await redis.scan(0, { match: "ha*", count: 100 }), ["0", ["hash"]]);
  same(await redis.publish("news", user), 0);
}

async function useBatches(redis) {
  same(await redis.pipeline().incr("p").incr("p").get("p").exec(), [1, 2, 2]);
  same(await redis.multi().incr("m").get("m").ping().exec(), [1, 1, "PONG"]);
  const [wrong, refused, fine] = await Promise.allSettled(
    [redis.incr("hash"), redis.exec(["BLPOP", "jobs", 0]), redis.incr("p")]);
  assert.match(wrong.reason.message, /WRONGTYPE/);
  assert.match(refused.reason.message, /not available over HTTP/);
  same(fine.value, 3);
  const script = redis.createScript("return redis.call('INCRBY', KEYS[1], ARGV[1])");
  same(await script.exec(["p"], ["2"]), 5);
  same(await redis.flushdb(), "OK");
}

async function commands() {
  for (const options of [{}, { responseEncoding: "base64" }, { enableAutoPipelining: false }]) {
    const redis = new Redis({ url, token, ...options });
    await useTypes(redis);
    await useBatches(redis);
  }
  await assert.rejects(new Redis({ url, token: token + "x" }).get("k"), /wrong or expired secret/);
}

async function limits() {
  const redis = new Redis({ url, token });
  for (const [prefix, limiter] of Object.entries({
    fixed: Ratelimit.fixedWindow(5, "1000 d"),
    sliding: Ratelimit.slidingWindow(5, "1000 d"),
    bucket: Ratelimit.tokenBucket(1, "1000 d", 5),
  })) {
    // By default the library lets a request pass after five seconds.
    const limit = new Ratelimit({ redis, limiter, prefix, analytics: true, timeout: 0 });
    const answers = await Promise.all(Array.from({ length: 20 }, () => limit.limit("ann")));
    await Promise.all(answers.map((answer) => answer.pending));
    same(answers.filter((answer) => answer.success).length, 5, prefix);
    same((await limit.getRemaining("ann")).remaining, 0);
    await limit.resetUsedTokens("ann");
    same((await limit.getRemaining("ann")).remaining, 5);
  }
  assert((await redis.keys("*:events:*")).length > 0);
}

async function messages() {
  const redis = new Redis({ url, token });
  const next = (subscriber, type) => new Promise((resolve) => subscriber.on(type, resolve));
  const channel = "room/é 1?";
  const plain = redis.subscribe(channel);
  const matching = redis.psubscribe("room*");
  same(await Promise.all([next(plain, "subscribe"), next(matching, "psubscribe")]), [1, 1]);
  for (const message of [{ text: "a,b\nc 😀" }, "x,y", "x".repeat(500000)]) {
    const events = Promise.all([next(plain, "message"), next(matching, "pmessage")]);
    await redis.publish(channel, message);
    same(await events, [{ channel, message }, { pattern: "room*", channel, message }]);
  }
  const seen = [];
  plain.on("message", (event) => seen.push(event.channel));
  await redis.publish(channel, "x\nmessage,forged,1\ndata: message,forged,2");
  const last = new Promise((resolve) => plain.on("message", (event) => event.message === "last" && resolve()));
  await redis.publish(channel, "last");
  await last;
  same(seen, [channel, channel]);
  await Promise.all([plain.unsubscribe(), matching.unsubscribe()]);
  while (await redis.publish(channel, 1) > 0);
  const refused = new Redis({ url, token: token + "x" }).subscribe(channel);
  assert.match((await next(refused, "error")).message, /wrong or expired secret/);
}

// Prints a line for each round. A lost or repeated command ends the program.
async function loop() {
  const redis = new Redis({ url, token });
  const most = 1e9;
  const limit = new Ratelimit({ redis, limiter: Ratelimit.fixedWindow(most, "1000 d"), timeout: 0 });
  for (let round = 1; ; round++) {
    same(await redis.incr("rounds"), round);
    same(await redis.multi().rpush("log", round).lpop("log").exec(), [1, round]);
    same((await limit.limit("ann")).remaining, most - round);
    same(await redis.get("rounds"), round);
    console.log(round);
  }
}

({ commands, limits, messages, loop })[part]().catch((error) => {
  console.error(error);
  process.exit(1);
});

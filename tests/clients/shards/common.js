// What the programs of Node.js share: see ../test_shard_clients.
const fs = require("fs");
const { setTimeout: sleep } = require("timers/promises");

exports.TAGS = ["{a}", "{b}", "{c}"]; // one for each of three shards
exports.KEYS = Array.from({ length: 100 }, (_, i) => `key${i}`);
exports.ADD = "return redis.call('INCRBY', KEYS[1], 5)";
exports.sleep = sleep;
exports.password = process.env.PASSWORD;
exports.ca = fs.readFileSync(process.env.AUTHORITY);
exports.seeds = process.env.SEEDS.split(",").map((seed) => {
  const [host, port] = seed.split(":");
  return { host, port: Number(port) };
});

// Calls write(prefix, number) forever if there is a prefix, and otherwise work().
exports.main = async (work, write) => {
  const prefix = process.argv[2];
  if (prefix === undefined) {
    console.log(JSON.stringify(await work()));
    process.exit();
  }
  for (let i = 0; ; i++) {
    await write(prefix, i).then(() => console.log(i), () => {});
    await sleep(10);
  }
};

// Runs jobs with the cluster client of ioredis or node-redis, as the argument
// says: see tests/support/clients/library_client.py.
const { createInterface } = require("readline");

const [host, port] = process.env.SEED.split(":");
const seed = { host, port: Number(port) };
const errors = [];
const report = (error) => errors.push(error.message);

function useIoredis() {
  const { Cluster } = require("ioredis-6");
  const cluster = new Cluster([seed]).on("error", report);
  const queue = (batch, commands) => commands
    .reduce((batch, [name, ...words]) => batch[name.toLowerCase()](...words), batch)
    .exec().then((replies) => replies.map(([error, reply]) => error?.message ?? reply));

  return {
    call: ([name, ...words]) => cluster[name.toLowerCase()](...words),
    pipeline: (commands) => queue(cluster.pipeline(), commands),
    multi: (commands) => queue(cluster.multi(), commands),
  };
}

async function useNodeRedis() {
  const { createCluster } = require("redis-6");
  const cluster = await createCluster({ rootNodes: [{ socket: seed }] })
    .on("error", report).connect();
  const call = ([name, ...words]) => cluster[name](...words);

  return {
    call,
    // execAsPipeline() follows no redirect, whatever the server.
    pipeline: (commands) => Promise.all(commands.map(call)),
    multi: (commands) => commands
      .reduce((batch, [name, ...words]) => batch[name](...words), cluster.multi()).exec(),
  };
}

async function run(client, [mode, commands]) {
  if (mode !== "plain") return client[mode](commands);
  const replies = [];
  for (const command of commands) replies.push(await client.call(command));
  return replies;
}

async function main() {
  const client = await { ioredis: useIoredis, "node-redis": useNodeRedis }[process.argv[2]]();

  for await (const line of createInterface({ input: process.stdin })) {
    const results = await Promise.all(JSON.parse(line).map(
      (job) => run(client, job).catch((error) => error.message)));
    console.log(JSON.stringify([...results, ...errors.splice(0)]));
  }
}

main();

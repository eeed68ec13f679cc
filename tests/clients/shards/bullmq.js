// BullMQ on the cluster client of ioredis: see ../test_shard_clients. A write is
// a job, and counts as acknowledged once it was added. A worker sets its key.
const { Queue, Worker } = require("bullmq");
const { Cluster } = require("ioredis");
const { ca, main, password, seeds } = require("./common");

const connect = () => new Cluster(seeds, {
  redisOptions: { password, tls: { ca }, maxRetriesPerRequest: null },
}).on("error", () => {});
const cluster = connect();
// The worker repeats a job that was active when the leader was lost.
const options = { prefix: process.argv[2], stalledInterval: 1000, lockDuration: 2000 };

new Worker("jobs", (job) => cluster.set(job.name, job.data),
  { ...options, connection: connect(), runRetryDelay: 100, maxStalledCount: 100 })
  .on("error", () => {});
const queue = new Queue("jobs", { ...options, connection: cluster }).on("error", () => {});

main(null, (prefix, i) => queue.add(prefix + i, `${i}`, { attempts: 100 }));

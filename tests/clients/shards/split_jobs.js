// Adds BullMQ jobs to the queue QUEUE of each hash tag in the arguments, and
// works on them: see ../test_split_queues. Prints "added", "done" or "error" with
// a job or a text. It stops adding at the end of its input. SEED is a cluster port.
const { setTimeout: sleep } = require("timers/promises");
const { Queue, Worker } = require("bullmq");
const { Cluster } = require("ioredis");

const [host, port] = process.env.SEED.split(":");
const report = (error) => console.log("error", JSON.stringify(error.message));
const connect = () => new Cluster([{ host, port: Number(port) }], {
  redisOptions: { maxRetriesPerRequest: null },
}).on("error", report);
let isAdding = true;

async function use(tag) {
  const name = process.env.QUEUE;
  const options = { prefix: `{${tag}}`, stalledInterval: 1000, lockDuration: 5000 };
  const queue = new Queue(name, { ...options, connection: connect() }).on("error", report);

  if (process.env.WORKERS)
    new Worker(name, async (job) => console.log("done", job.name),
      { ...options, connection: connect(), runRetryDelay: 100, maxStalledCount: 100 })
      .on("error", report);
  for (let i = 0; isAdding; i++) {
    const job = `${tag}:${process.pid}:${i}`;
    await queue.add(job, {}, { delay: i % 5 === 0 ? 300 : 0, priority: i % 3 })
      .then(() => console.log("added", job), report);
    await sleep(20);
  }
}

process.stdin.on("end", () => { isAdding = false; }).resume();
Promise.all(process.argv.slice(2).map(use)).then(() => console.log("stopped", "adding"));

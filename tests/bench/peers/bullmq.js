// bullmq.js PORT JOBS CONCURRENCY [SIZE WORKERS]: adds empty jobs with 200 bytes
// of data to a queue, processes them, and prints the jobs done per second. The
// workers share the concurrency, and each has its own connections.
"use strict";
const {Queue, Worker} = require("bullmq");

const BULK = 100;
const [port, jobs, concurrency, , workerCount = 1] = process.argv.slice(2).map(Number);
const connection = {host: "127.0.0.1", port};

function fail(error) {
    console.error(error);
    process.exit(1);
}

async function addJobs() {
    const queue = new Queue("bench", {connection}).on("error", fail);
    for (let first = 0; first < jobs; first += BULK) {
        const length = Math.min(BULK, jobs - first);
        await queue.addBulk(Array.from({length}, (_, i) => ({
            name: "send",
            data: {number: first + i, text: "x".repeat(200)},
            opts: {removeOnComplete: 1000},
        })));
    }
    await queue.close();
}

async function processJobs() {
    const workers = Array.from({length: workerCount}, () => new Worker(
        "bench", async () => {}, {connection, autorun: false,
            concurrency: Math.round(concurrency / workerCount)})
        .on("error", fail).on("failed", (job, error) => fail(error)));
    let done = 0;
    await Promise.all(workers.map((worker) => worker.waitUntilReady()));
    const start = performance.now();
    await new Promise((resolve) => {
        for (const worker of workers) {
            worker.on("completed", () => ++done === jobs && resolve());
            worker.run().catch(fail);
        }
    });
    console.log(Math.round(jobs * 1000 / (performance.now() - start)));
    await Promise.all(workers.map((worker) => worker.close()));
}

addJobs().then(processJobs).catch(fail);

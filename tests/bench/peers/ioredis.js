// ioredis.js PORT REQUESTS CONCURRENCY KEYS: serves requests over one shared
// connection, and prints their number per second. Each request reads a session,
// and every second one then writes it.
"use strict";
const Redis = require("ioredis");

const [port, requests, concurrency, keys] = process.argv.slice(2).map(Number);
const redis = new Redis(port, "127.0.0.1");
let next = 0;

async function serve() {
    while (next < requests) {
        const number = next++;
        const key = "session:" + String(number * 7919 % keys).padStart(7, "0");
        const session = await redis.get(key);
        if (session === null)
            throw new Error(`${key} is missing`);
        if (number % 2 === 0)
            await redis.set(key, session, "EX", 1800);
    }
}

async function main() {
    await redis.ping();
    const start = performance.now();
    await Promise.all(Array.from({length: concurrency}, serve));
    console.log(Math.round(requests * 1000 / (performance.now() - start)));
    redis.disconnect();
}

main().catch((error) => {
    console.error(error);
    process.exit(1);
});

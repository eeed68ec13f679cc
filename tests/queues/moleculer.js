// Moleculer's channels: moleculer.js produce|work
"use strict";
const {ServiceBroker} = require("moleculer");
const {Middleware} = require("@moleculer/channels");
const {produce, server, work} = require("./jobs.js");

const broker = new ServiceBroker({
    nodeID: `worker${process.env.QUEUE_WORKER}-${process.pid}`,
    logLevel: "error",
    middlewares: [Middleware({adapter: {type: "Redis", options: {
        redis: {...server, consumerOptions: {
            // The messages of a dead worker are claimed after 5 s.
            minIdleTime: 5000,
            claimInterval: 500,
            startID: "0",
        }},
    }}})],
});

if (process.argv[2] === "work") {
    broker.createService({name: "mail", channels: {
        "mail.send": {maxInFlight: 10, maxRetries: 1000, handler: work},
    }});
    broker.start();
} else {
    // Channels have no delayed messages, so the producer waits itself.
    broker.start().then(() => produce(async (data, delay) => {
        await new Promise((resolve) => setTimeout(resolve, delay));
        return broker.sendToChannel("mail.send", data);
    })).then(() => broker.stop());
}

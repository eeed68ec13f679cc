// LangGraph keeps checkpoints and memories in a node: langgraph.js PORT
const { deepStrictEqual: expect } = require("assert");
const { Annotation, Command, START, StateGraph, interrupt } = require("@langchain/langgraph");
const { emptyCheckpoint } = require("@langchain/langgraph-checkpoint");
const { RedisSaver } = require("@langchain/langgraph-checkpoint-redis");
const { ShallowRedisSaver } = require("@langchain/langgraph-checkpoint-redis/shallow");
const { RedisStore } = require("@langchain/langgraph-checkpoint-redis/store");
const embeddings = require("./embeddings");

const url = `redis://127.0.0.1:${process.argv[2]}`;

function compile(checkpointer) {
  const log = Annotation({ reducer: (old, added) => old.concat(added), default: () => [] });
  return new StateGraph(Annotation.Root({ log }))
    .addNode("draft", () => ({ log: ["draft"] }))
    .addNode("review", () => ({ log: [interrupt("approve?")] }))
    .addEdge(START, "draft").addEdge("draft", "review")
    .compile({ checkpointer });
}

async function steps(saver, config, options) {
  const found = [];
  for await (const tuple of saver.list(config, options)) found.push(tuple.metadata.step);
  return found.sort();
}

async function checkpoints() {
  const thread = "0b7e-41c2";
  const config = { configurable: { thread_id: thread }, durability: "sync" };
  await compile(await RedisSaver.fromUrl(url)).invoke({ log: ["start"] }, config);
  const saver = await RedisSaver.fromUrl(url);
  const graph = compile(saver);
  expect((await graph.getState(config)).next, ["review"]);
  expect(await graph.invoke(new Command({ resume: "yes" }), config),
    { log: ["start", "draft", "yes"] });
  expect(await steps(saver, config), [-1, 0, 1, 2]);
  expect(await steps(saver, config, { filter: { source: "loop", step: 2 } }), [2]);
  await saver.deleteThread(thread);
  expect(await steps(saver, config), []);
}

// No graph runs here: this saver's putWrites() may overwrite a concurrent put().
async function lastCheckpoints() {
  const saver = await ShallowRedisSaver.fromUrl(url);
  for (const [step, thread] of ["one", "two", "one"].entries())
    await saver.put({ configurable: { thread_id: thread } }, emptyCheckpoint(), { source: "loop", step });
  expect(await steps(saver, {}, { filter: { source: "loop" } }), [1, 2]);
}

async function memories() {
  const store = await RedisStore.fromConnString(url,
    { index: { dims: embeddings.dimensions, embed: embeddings }, ttl: { defaultTTL: 600 } });
  const keys = async (...query) => (await store.search(...query)).map((item) => item.key);
  const ann = ["users", "ann-1"];
  // A put finds the key's old document by a query, and deletes it.
  for (let version = 0; version < 200; version++) {
    await store.put(ann, "pet:1", { text: "has a cat", version });
    expect((await store.get(ann, "pet:1")).value.version, version);
  }
  await store.put(ann, "a meal", { text: "likes pizza" });
  await store.put(["users", "bob"], "bob@example.org", { text: "goes by ship" });
  expect((await keys(ann)).sort(), ["a meal", "pet:1"]);
  expect(await keys(["users"], { filter: { version: { $gt: 5 } } }), ["pet:1"]);
  expect(await keys(["users"], { query: "food", limit: 1 }), ["a meal"]);
  expect(await keys([], { query: "travel", similarityThreshold: 0.9 }), ["bob@example.org"]);
  expect(await store.listNamespaces(), [ann, ["users", "bob"]]);
  await store.delete(ann, "a meal");
  expect(await store.get(ann, "a meal"), null);
  const { totalDocuments, vectorDocuments, indexInfo } = await store.getStatistics();
  expect([totalDocuments, vectorDocuments, Number(indexInfo.numDocs)], [2, 2, 2]);
}

async function main() {
  await checkpoints();
  await lastCheckpoints();
  await memories();
}

main().then(() => process.exit());

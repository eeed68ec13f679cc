// LangChain's two vector stores: langchain.js PORT
const { deepStrictEqual: expect, ok } = require("assert");
const { FluentRedisVectorStore, Geo, Num, RedisVectorStore, Tag, Text } = require("@langchain/redis");
const { createClient } = require("redis");
const embeddings = require("./embeddings");

const documents = [
  ["a cat and a dog", "pets", 2020, "folding chairs", [-0.12, 51.5]],
  ["a cat eats pizza", "food", 2022, "a red table", [2.35, 48.85]],
  ["rain on the train", "news", 2024, "a green chair", [13.4, 52.5]],
].map(([pageContent, topic, year, note, place]) => (
  { pageContent, metadata: { topic, year, note, place } }));
const topics = (found) => found.map((document) => document.metadata.topic);

async function plainStore(redisClient) {
  const store = new RedisVectorStore(embeddings, { redisClient, indexName: "plain" });
  expect(await store.checkIndexExists(), false);
  // The store numbers its keys by num_docs of FT.INFO. A stale count loses a document.
  for (const document of documents) await store.addDocuments([document]);
  expect(topics(await store.similaritySearch("pet", 5)), ["pets", "food", "news"]);
  const [[nearest, distance]] = await store.similaritySearchWithScore("pet food", 1);
  expect(nearest.metadata, documents[1].metadata);
  ok(Math.abs(distance) < 1e-5);
  expect(topics(await store.similaritySearch("pet", 5, ["green", "red"])), ["food", "news"]);
  await store.delete({ ids: ["0"] });
  expect(topics(await store.asRetriever(1).invoke("pet")), ["food"]);
  await store.delete({ deleteAll: true });
  expect(await redisClient.dbSize(), 0);
}

async function fluentStore(redisClient) {
  const customSchema = Object.entries({ topic: "tag", year: "numeric", note: "text", place: "geo" })
    .map(([name, type]) => ({ name, type }));
  const store = await FluentRedisVectorStore.fromDocuments(documents, embeddings,
    { redisClient, indexName: "fluent", customSchema });
  for (const [filter, expected] of [
    [Tag("topic").eq(["news", "food"]), ["food", "news"]],
    [Tag("topic").ne("pets").and(Num("year").lt(2024)), ["food"]],
    [Num("year").between(2023, 2025).or(Tag("topic").eq("pets")), ["pets", "news"]],
    [Text("note").match("chair"), ["pets", "news"]],
    [Text("note").eq("red table"), ["food"]],
    [Geo("place").within(0, 51, 400, "km"), ["pets", "food"]],
  ]) expect(topics(await store.similaritySearch("pet", 5, filter)), expected, `${filter}`);
}

async function main() {
  const client = await createClient({ url: `redis://127.0.0.1:${process.argv[2]}` }).connect();
  await plainStore(client);
  await fluentStore(client);
}

main().then(() => process.exit());

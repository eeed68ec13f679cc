// The FT.* commands of node-redis: node_redis.js PORT PROTOCOL PACKAGE
const { deepEqual: expect, rejects } = require("assert");

const [port, protocol, name] = process.argv.slice(2);
const { createClient } = require(name);
const vector = (...numbers) => Buffer.from(new Float32Array(numbers).buffer);
const ids = (reply) => reply.documents.map((document) => document.id);

async function searches(ft) {
  expect(ids(await ft.search("items", "chairs", { SORTBY: { BY: "n", DIRECTION: "DESC" } })),
    ["item:2", "item:0"]);
  const page = await ft.search("items", "@kind:{seat}",
    { RETURN: ["title"], SORTBY: "n", LIMIT: { from: 1, size: 1 } });
  expect([page.total, page.documents], [2, [{ id: "item:2", value: { title: "green chair" } }]]);
  expect((await ft.searchNoContent("items", "@n:[1 1]")).documents, ["item:1"]);
  expect((await ft.search("items", "*=>[KNN 1 @v $v AS d]",
    { PARAMS: { v: vector(4, 1) }, RETURN: ["d"], DIALECT: 2 })).documents,
  [{ id: "item:2", value: { d: "4" } }]);
  expect([...await ft.tagVals("items", "kind")].sort(), ["desk", "seat"]);
}

async function aggregations(ft) {
  const STEPS = [
    { type: "GROUPBY", properties: "@kind", REDUCE: { type: "SUM", property: "@n", AS: "sum" } },
    { type: "SORTBY", BY: "@kind" }];
  const rows = [{ kind: "desk", sum: "1" }, { kind: "seat", sum: "2" }];
  expect((await ft.aggregate("items", "*", { STEPS })).results, rows);
  const first = await ft.aggregateWithCursor("items", "*", { STEPS, COUNT: 1 });
  expect([...first.results, ...(await ft.cursorRead("items", first.cursor)).results], rows);
}

async function definitions(client) {
  const { ft } = client;
  await client.json.set("user:1", "$", { name: "Zoë", age: 30 });
  await ft.create("users", { "$.name": { type: "TEXT", AS: "name" } }, { ON: "JSON", PREFIX: "user:" });
  await ft.alter("users", { "$.age": { type: "NUMERIC", AS: "age" } });
  await ft.aliasAdd("current", "items");
  await ft.aliasUpdate("current", "users");
  expect((await ft.search("current", "zoë @age:[30 30]")).documents,
    [{ id: "user:1", value: { name: "Zoë", age: 30 } }]);
  const info = await ft.info("users");
  // Version 4 renames the members.
  expect([info.indexName || info.index_name, info.numDocs || info.num_docs], ["users", 1]);
  expect(info.attributes.map((field) => field.attribute), ["name", "age"]);
  await ft.dropIndex("items", { DD: true });
  expect([[...await ft._list()], await client.dbSize()], [["users"], 1]);
  await rejects(ft.search("items", "*"), /no such index/);
}

async function main() {
  const client = await createClient(
    { url: `redis://127.0.0.1:${port}`, RESP: Number(protocol) }).connect();
  await client.ft.create("items", {
    title: "TEXT", kind: "TAG", n: { type: "NUMERIC", SORTABLE: true },
    v: { type: "VECTOR", ALGORITHM: "HNSW", TYPE: "FLOAT32", DIM: 2, DISTANCE_METRIC: "L2" },
  }, { PREFIX: "item:" });
  for (const [n, title] of ["red chair", "red table", "green chair"].entries())
    await client.hSet(`item:${n}`, { title, kind: n === 1 ? "desk" : "seat", n, v: vector(n, 1) });
  await searches(client.ft);
  await aggregations(client.ft);
  await definitions(client);
}

main().then(() => process.exit());

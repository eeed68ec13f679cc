// The JSON commands of node-redis: json_node_redis.js PORT PROTOCOL PACKAGE
const { deepStrictEqual: expect, ok, rejects } = require("assert");

const [port, protocol, name] = process.argv.slice(2);
const { createClient } = require(name);
const user = {
  name: "Zoë", age: 30, admin: false, tags: ["a", "b"],
  pet: { name: "Rex", weight: 4.5 }, note: null,
};

async function documents(json) {
  expect(await json.set("user", "$", user, { XX: true }), null);
  expect(await json.set("user", "$", user, { NX: true }), "OK");
  expect(await json.get("user"), user);
  expect(await json.get("absent"), null);
  expect(await json.get("user", { path: ["$..name", "$.age"] }),
    { "$..name": ["Zoë", "Rex"], "$.age": [30] });
  expect(await json.get("user", { path: "$[?(@.weight > 4)].name" }), ["Rex"]);
  await rejects(json.get("user", { path: ".absent" }), /does not exist/);
  expect(await json.mSet([
    { key: "a", path: "$", value: { x: 1 } }, { key: "b", path: "$", value: [2] }]), "OK");
  expect(await json.merge("a", "$", { x: null, y: 2 }), "OK");
  expect(await json.mGet(["a", "absent", "b"], "."), [{ y: 2 }, null, [2]]);
  ok(await json.debugMemory("user") > 0);
  expect(await json.del("user"), 1);
}

// result() turns the reply for one match into that of the command.
async function edits(json, root, result) {
  const at = (member) => ({ path: root + member });
  const number = (value) => (protocol === "3" ? [value] : result(value));
  await json.set("user", "$", user);
  expect(await json.type("user", at("age")), result("integer"));
  expect(await json.numIncrBy("user", `${root}age`, 1), number(31));
  expect(await json.numMultBy("user", `${root}age`, 0.5), number(15.5));
  expect(await json.toggle("user", `${root}admin`), root === "." ? "true" : [1]);
  expect(await json.strAppend("user", "y", at("pet.name")), result(4));
  expect(await json.strLen("user", at("pet.name")), result(4));
  expect(await json.objKeys("user", at("pet")), result(["name", "weight"]));
  expect(await json.objLen("user", at("pet")), result(2));
  const tags = `${root}tags`;
  expect(await json.arrAppend("user", tags, "c", 4), result(4));
  expect(await json.arrInsert("user", tags, 0, { z: 1 }), result(5));
  expect(await json.arrIndex("user", tags, "b", { range: { start: 1, stop: 4 } }), result(2));
  expect(await json.arrPop("user", at("tags")), result(4));
  expect(await json.arrTrim("user", tags, 0, 1), result(2));
  expect(await json.arrLen("user", at("tags")), result(2));
  expect(await json.clear("user", at("pet")), 1);
  expect(await json.forget("user", at("note")), 1);
  expect(await json.get("user"),
    { name: "Zoë", age: 15.5, admin: true, tags: [{ z: 1 }, "a"], pet: {} });
}

async function main() {
  const client = await createClient(
    { url: `redis://localhost:${port}`, RESP: Number(protocol) }).connect();
  await documents(client.json);
  await edits(client.json, "$.", (item) => [item]);
  await edits(client.json, ".", (item) => item);
  expect(await client.multi().json.set("counter", "$", { n: 1 })
    .json.numIncrBy("counter", "$.n", 2).json.get("counter").exec(), ["OK", [3], { n: 3 }]);
  await client.close();
  console.log(`node-redis ${require(`${name}/package.json`).version}, RESP${protocol}`);
}

main().then(() => process.exit());

// Redis OM finds entities in hashes and in JSON documents: redis_om.js PORT
const { deepStrictEqual: expect } = require("assert");
const { createClient } = require("redis");
const { Repository, Schema } = require("redis-om");

const fields = {
  name: { type: "string" }, about: { type: "text", sortable: true },
  price: { type: "number", sortable: true }, colors: { type: "string[]" },
  inStock: { type: "boolean" }, added: { type: "date", sortable: true }, shop: { type: "point" },
};
const products = [
  ["Ann's chair", "A folding chair of oak", 25.5, ["red", "dark blue"], true, -0.12],
  ["table-2", "The table folds, and has no chairs", 90, ["green"], false, 0.5],
  ["lamp", "A bright lamp", -3, ["red"], true, 13.4],
].map(([name, about, price, colors, inStock, longitude], day) => ({
  name, about, price, colors, inStock,
  added: new Date(Date.UTC(2024, 0, day + 1)), shop: { longitude, latitude: 51.5 },
}));

async function queries(repository) {
  const where = (field) => repository.search().where(field);
  for (const [search, expected] of [
    [where("name").eq("Ann's chair"), [0]],
    [where("name").not.eq("table-2"), [0, 2]],
    [where("price").between(-5, 25.5), [0, 2]],
    [where("price").gt(25.5).or("colors").contains("dark blue"), [0, 1]],
    [where("colors").containsOneOf("red", "green").and("inStock").false(), [1]],
    [where("added").after(products[0].added), [1, 2]],
    [where("about").matches("fold chair"), [0, 1]],
    [where("about").matchesExactly("folding chair"), [0]],
    [where("about").matches("bri*"), [2]],
    [where("about").matches("lamb", { fuzzyMatching: true }), [2]],
    [where("about").does.not.match("oak"), [1, 2]],
    [where("shop").inRadius((circle) => circle.origin(0, 51.5).radius(30).miles), [0, 1]],
  ]) {
    const found = await search.sortAscending("added").return.all({ pageSize: 2 });
    expect(found.map((entity) => Object.fromEntries(Object.entries(entity))),
      expected.map((number) => products[number]));
  }
}

async function main() {
  const client = await createClient({ url: `redis://127.0.0.1:${process.argv[2]}` }).connect();
  for (const dataStructure of ["HASH", "JSON"]) {
    const open = (some) => new Repository(new Schema(dataStructure, some, { dataStructure }), client);
    const repository = open(fields);
    await open({ name: fields.name }).createIndex();
    for (const [id, product] of products.entries()) await repository.save(`${id}`, product);
    // The schema has changed, so this drops the index and builds another.
    await repository.createIndex();
    await queries(repository);
    expect(await repository.search().return.maxId("price"), "1");
    await repository.remove("1");
    expect(await repository.search().return.count(), 2);
    await repository.dropIndex();
    await repository.dropIndex();
  }
}

main().then(() => process.exit());

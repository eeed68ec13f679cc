// Redis OM saves and fetches entities as JSON documents: redis_om.js PORT
const { deepStrictEqual: expect, ok } = require("assert");
const { Client, EntityId, Repository, Schema } = require("redis-om");

const [port] = process.argv.slice(2);
const schema = new Schema("album", {
  title: { type: "text" },
  year: { type: "number" },
  genres: { type: "string[]" },
  durations: { type: "number[]" },
  inPrint: { type: "boolean" },
  added: { type: "date" },
  studio: { type: "point" },
  city: { type: "string", path: "$.label.city" },
});
const album = {
  title: "Début \"live\"", year: 1993, genres: ["pop", "house"], durations: [252, 241.5],
  inPrint: true, added: new Date(1700000000000),
  studio: { longitude: -0.12, latitude: 51.5 }, label: { city: "London" },
};

// An entity also has its id and key, as symbols.
const fields = (entity) => Object.fromEntries(Object.entries(entity));

async function main() {
  const client = await new Client().open(`redis://localhost:${port}`);
  const albums = new Repository(schema, client);
  const id = (await albums.save(album))[EntityId];
  expect(await client.redis.type(`album:${id}`), "ReJSON-RL");
  const fetched = await albums.fetch(id);
  expect(fields(fetched), album);

  await albums.expire(id, 9000);
  fetched.year = 1994;
  await albums.save(fetched);
  ok(await client.redis.ttl(`album:${id}`) > 0);
  await albums.save("named", { title: "Post" });
  expect((await albums.fetch([id, "named", "absent"])).map(fields),
    [{ ...album, year: 1994 }, { title: "Post" }, {}]);

  await albums.remove(id);
  expect(fields(await albums.fetch(id)), {});
  await client.close();
  console.log(`Redis OM ${require("redis-om/package.json").version}`);
}

main().then(() => process.exit());

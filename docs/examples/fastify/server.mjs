// Users from PostgreSQL, through the cache: however many requests miss a user at the same time, in
// however many processes, the database is asked once.
import Fastify from "fastify";
import { connect, json } from "holdfast";
import pg from "pg";

const database = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const cache = await connect({ lazy: true }); // to HOLDFAST_ENDPOINTS, or to the local cluster
const users = cache.namespace("default", { codec: json() });

async function userFromDatabase(id) {
  const { rows } = await database.query("SELECT id, name, team FROM users WHERE id = $1", [id]);
  return rows[0]; // undefined = there is none, which the cache remembers for a moment
}

const app = Fastify();
const params = { type: "object", properties: { id: { type: "integer" } } };

app.get("/users/:id", { schema: { params } }, async ({ params: { id } }, reply) => {
  const user = await users.getOrLoad(`user:${id}`, () => userFromDatabase(id), {
    ttl: "10m",
    grace: "1h", // how long an old value may stand in while the database is slow or away
    tags: ({ team }) => [`team:${team}`],
  });
  return user ?? reply.code(404).send({ error: `there is no user ${id}` });
});

app.put("/users/:id", { schema: { params } }, async ({ params: { id }, body }) => {
  await database.query("UPDATE users SET name = $2 WHERE id = $1", [id, body.name]);
  await users.delete(`user:${id}`); // after the commit: from now on, nobody gets the old name
  return { id, name: body.name };
});

app.addHook("onClose", () => Promise.all([cache.close(), database.end()]));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => app.close());
console.log(await app.listen({ port: Number(process.env.PORT ?? 3000), host: "127.0.0.1" }));

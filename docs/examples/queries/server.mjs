// An API whose queries are answered from memory, and are right: it says nothing of keys, tags or
// invalidation. The worker beside it follows the database (origin.yaml).
import { eq, relations } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { integer, pgTable, text } from "drizzle-orm/pg-core";
import Fastify from "fastify";
import { connect } from "holdfast";
import { holdfastCache } from "holdfast/drizzle";
import pg from "pg";

const teams = pgTable("teams", { id: integer().primaryKey(), name: text().notNull() });
const users = pgTable("users", {
  id: integer().primaryKey(),
  name: text().notNull(),
  teamId: integer("team_id").references(() => teams.id),
});
const teamMembers = relations(teams, ({ many }) => ({ users: many(users) }));
const userTeam = relations(users, ({ one }) => ({
  team: one(teams, { fields: [users.teamId], references: [teams.id] }),
}));

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
// The near cache answers from this process until the result changes.
const cache = await connect({ lazy: true, near: { maxBytes: "64mb", namespaces: ["queries"] } });
const schema = { teams, users, teamMembers, userTeam };
const explain = process.env.EXPLAIN ? (line) => console.error(line) : undefined;
const db = holdfastCache(cache, drizzle(pool, { schema }), { explain });

const app = Fastify();
const params = { type: "object", properties: { id: { type: "integer" } } };

app.get("/teams", () => db.query.teams.findMany({ with: { users: true }, orderBy: teams.id }));

app.get("/users/:id", { schema: { params } }, async ({ params: { id } }, reply) => {
  const user = await db.query.users.findFirst({ where: eq(users.id, id), with: { team: true } });
  return user ?? reply.code(404).send({ error: `there is no user ${id}` });
});

app.put("/users/:id", { schema: { params } }, async ({ params: { id }, body }) => {
  const [user] = await db
    .update(users)
    .set({ name: body.name })
    .where(eq(users.id, id))
    .returning();
  return user;
});

app.addHook("onClose", () => Promise.all([cache.close(), pool.end()]));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => app.close());
console.log(await app.listen({ port: Number(process.env.PORT ?? 3000), host: "127.0.0.1" }));

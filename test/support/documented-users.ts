// The users that the migration guide tells its readers to create on the source server.
import { readFileSync } from "node:fs";

const guide = new URL("../../docs/guides/migrate-from-redis.md", import.meta.url);

/** The arguments of `ACL SETUSER`. `mover` is for live migrations, `reader` for other imports. */
export function documentedAcl(user: "mover" | "reader"): string[] {
  const line = new RegExp(`^ACL SETUSER (${user} .*)$`, "m").exec(readFileSync(guide, "utf8"));
  if (line?.[1] === undefined) throw new Error(`the guide has no ACL for ${user}`);
  return line[1].split(" ");
}

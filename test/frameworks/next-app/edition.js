// The application's only datum. Each response shows the edition from which it was rendered.
import { readFileSync } from "node:fs";

export async function edition() {
  return `edition-${JSON.parse(readFileSync(process.env.EDITION_FILE, "utf8"))}`;
}

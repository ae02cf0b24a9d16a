// Generates the table of cases in docs/concepts/clients.md from test/clients/cases.ts.
import { it } from "vitest";
import { cases } from "../../clients/cases.js";
import { expectSection, table } from "../generated.js";

it("lists every case of get-or-load", () => {
  const rows = cases.map(({ name, result, except }) => [
    name,
    except ? `${result}. ${except.clients.join(" and ")}: ${except.result}` : result,
  ]);
  expectSection("docs/concepts/clients.md", "cases", table(["Case", "Result"], rows));
});

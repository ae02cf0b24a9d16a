// The parser of REST bodies agrees with JSON.parse, and stops at the limits.
import fc from "fast-check";
import { expect, it } from "vitest";
import { parseCommands } from "../../../src/api/http/json-commands.js";
import { limits } from "../../../src/model/limits.js";

const arg = fc.oneof(fc.string({ unit: "binary" }), fc.integer(), fc.boolean());
const commands = fc.array(fc.array(arg, { minLength: 1 }));

it("reads lists of commands, and rejects each of their proper prefixes", () => {
  const property = fc.property(commands, fc.nat(2), fc.nat(), (given, indent, cut) => {
    const body = Buffer.from(JSON.stringify(given, undefined, indent));
    expect(parseCommands(body, true)).toEqual(given.map((one) => one.map(String)));
    expect(() => parseCommands(body.subarray(0, cut % body.length), true)).toThrow(/^ERR/);
  });
  fc.assert(property, { seed: 1 });
});

it("yields during a long command, and rejects it before reading the rest", async () => {
  const parsed = parseCommands(Buffer.from(`[${"1,".repeat(limits.respArgsMax + 1)}!`), false);
  await expect(parsed).rejects.toThrow("at most 131072 arguments");
});

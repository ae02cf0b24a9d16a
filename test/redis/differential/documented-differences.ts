// The differences that docs/reference/redis-compatibility.md states.
import { limits } from "../../../src/model/limits.js";
import { direct } from "./cases.js";
import type { ListedDifference } from "./exemptions.js";
import { has, isOneOf, withoutFields } from "./messages.js";

export const documentedDifferences: Readonly<Record<string, ListedDifference>> = {
  "a string has at most 8 MiB": {
    steps: [direct(`SETRANGE s ${limits.valueBytesMax} x`)],
    holdfast: /exceeds maximum allowed size/,
  },
  "a TTL is at most 10 years": {
    steps: [direct(`SET k v PX ${2 * limits.ttlMsMax}`, "PTTL k")],
    holdfast: /87600 hours/,
  },
  "LCS compares strings of up to 4 KiB": {
    steps: [direct(`MSET a ${"a".repeat(4200)} b ${"b".repeat(4200)}`, "LCS a b LEN")],
    holdfast: /LCS supports/,
    excuses: ({ holdfast }) => String(holdfast).startsWith("-ERR LCS supports"),
  },
  "INCRBYFLOAT rounds differently in the last digits": {
    steps: [direct("SET n 1000.1", "INCRBYFLOAT n 0.1")],
    holdfast: /"\$1000\.2"/,
  },
  "a consumer exists once it has received an entry": {
    steps: [
      direct("XGROUP CREATE s g 0 MKSTREAM", "XREADGROUP GROUP g ann STREAMS s >"),
      direct("XGROUP CREATECONSUMER s g ann"),
    ],
    holdfast: /:1/,
    excuses: ({ command, redis, holdfast }) =>
      (has(command, "CREATECONSUMER") && redis === ":0" && holdfast === ":1") ||
      (has(command, "CONSUMERS") && typeof redis === "object" && typeof holdfast === "object"),
    mask: (reply, command) =>
      isOneOf(command, "XINFO") ? withoutFields(reply, /^\$consumers$/) : reply,
  },
};

// Every protocol rejects the same arguments with the same messages.
import { expect, it } from "vitest";
import {
  countProblem,
  keyProblem,
  numberProblem,
  tagsProblem,
  textProblem,
  valueProblem,
} from "../../src/model/argument-check.js";
import { limits } from "../../src/model/limits.js";

it("reports the argument, its value and the allowed range", () => {
  expect(keyProblem(new Uint8Array(0))?.message).toBe("key must not be empty");
  expect(valueProblem(new Uint8Array(limits.valueBytesMax + 1))).toEqual({
    code: "ITEM_TOO_LARGE",
    message: "value has 8388609 bytes; at most 8388608 are allowed",
  });
  expect(tagsProblem(Array(128).fill("t"))?.message).toBe(
    "tags has 128 entries; at most 127 are allowed",
  );
  expect(tagsProblem(["ü".repeat(129)])?.message).toBe("a tag has 258 bytes; expected 1 to 256");
  expect(countProblem("keys", 3, 2)?.message).toBe("keys has 3 entries; at most 2 are allowed");
  expect(numberProblem("ttl", 0, 1, 9)?.message).toBe("ttl is 0; expected 1 to 9");
  expect(numberProblem("ttl", 1.5, 1, 9)?.message).toBe(
    "ttl is 1.5; expected whole numbers from 1 to 9",
  );
  expect(numberProblem("ttl", "5" as never, 1, 9)?.message).toContain('ttl is "5"; expected');
});

it("rejects an unpaired surrogate at any position", () => {
  for (const text of ["a\ud83d", "\ude00b", "\ude00\ud83d"]) {
    expect(textProblem("key", text)?.message).toContain("key is malformed text");
    expect(tagsProblem([text])?.message).toContain("a tag is malformed text");
  }
  expect(textProblem("key", "ab\ud83d")?.message).toContain("at position 2");
  for (const text of ["", "plain", "naïve 😀", "\ufffd"]) {
    expect(textProblem("key", text)).toBeUndefined();
  }
});

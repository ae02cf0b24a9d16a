// Which JSON numbers are quoted to keep their value, and how they are restored.
import fc from "fast-check";
import { expect, it } from "vitest";
import { quoteRounded, restoreNumbers } from "../../src/base/exact-numbers.js";

it("leaves everything that JavaScript has written as it is", () => {
  fc.assert(
    fc.property(fc.jsonValue(), fc.double({ noNaN: true }), (value, number) => {
      const json = JSON.stringify([value, number, "1234567890123456789"]);
      expect(quoteRounded(json)).toBe(json);
    }),
  );
});

it.each(["9007199254740993", "-0.10000000000000001", "1e400", "1.5E-400", "4.9e-324"])(
  "quotes %s wherever it is a number",
  (number) => {
    expect(quoteRounded(number)).toBe(`"${number}"`);
    const inText = `"\\" ${number}\\\\"`;
    const json = `{"a":${number},${inText}: [\n${number}, ${inText}]}`;
    expect(quoteRounded(json)).toBe(`{"a":"${number}",${inText}: [\n"${number}", ${inText}]}`);
    expect(restoreNumbers(quoteRounded(json), json)).toBe(json);
  },
);

it.each(["1.500000000000000000", "9007199254740992", "100000000000000000000000", "-0.0e999"])(
  "does not quote %s, whose value survives",
  (number) => expect(quoteRounded(`[${number}]`)).toBe(`[${number}]`),
);

it("restores neither names nor what was a string", () => {
  const [a, b] = ["9007199254740993", "9007199254740995"];
  const original = `{"${a}":[${a},"${b}",${b}]}`;
  const edited = `{"${a}":["new","${b}","${a}","${b}"]}`;
  expect(restoreNumbers(edited, original)).toBe(`{"${a}":["new","${b}",${a},${b}]}`);
});

it("gives a member its own form if another has the same digits", () => {
  const id = "1234567890123456789";
  const original = `{"id": ${id}, "id_str": "${id}"}`;
  expect(restoreNumbers(`{"id_str":"${id}"}`, original)).toBe(`{"id_str":"${id}"}`);
  expect(restoreNumbers(`{"id_str":"${id}","id":"${id}"}`, original)).toBe(
    `{"id_str":"${id}","id":${id}}`,
  );
});

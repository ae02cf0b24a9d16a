// Session tokens that travel between linked clusters, and through readers that know no clusters.

import { expect, it } from "vitest";
import { DecodeError } from "../../../src/base/binary.js";
import { sequence, slot } from "../../../src/model/ids.js";
import { SessionToken } from "../../../src/model/session-token.js";
import { PortableToken } from "../../../src/sdk/map/portable-token.js";

const none: Uint8Array = new Uint8Array();
const mapOf = (clusterId: string, link?: string) =>
  ({ clusterId, rules: new Map([["pages", { link }]]) }) as never;
const open = (bytes: Uint8Array, id: string) =>
  new PortableToken(bytes, () => mapOf(id, id.startsWith("unlinked") ? undefined : "deletes"));
const seen = (bytes: Uint8Array, id: string) => open(bytes, id).own.latestFor(slot(0));

function visit(bytes: Uint8Array, id: string, position: number, shards = 1): Uint8Array {
  const token = open(bytes, id);
  for (let at = 0; at < shards; at++) {
    token.own.observe({ lo: slot(256 * at), hi: slot(256 * at + 255) }, sequence(position + at));
  }
  return token.bytes();
}

it("keeps each cluster's positions apart, and shows older readers only the issuer's", () => {
  const token = visit(visit(none, "eu", 900), "us", 7);
  expect(["eu", "us", "ap", "unlinked"].map((id) => seen(token, id))).toEqual([900, 7, 0, 0]);
  expect(SessionToken.read(token).latestFor(slot(0))).toBe(7);
});

it("merges concatenated tokens, and applies unmarked ones everywhere", () => {
  const unmarked = SessionToken.read(visit(none, "eu", 5)).bytes();
  const token = Buffer.concat([visit(none, "eu", 8), unmarked, visit(none, "eu", 9)]);
  expect([seen(token, "eu"), seen(token, "us")]).toEqual([9, 5]);
});

it("still detects the rebuild of a cluster without links", () => {
  const token = visit(none, "unlinked", 9);
  expect([seen(token, "unlinked again"), seen(token, "eu")]).toEqual([9, 0]);
});

it("waits for a lazy client's cluster", () => {
  let id = "";
  const bytes = visit(visit(none, "eu", 900), "us", 7);
  const token = new PortableToken(bytes, () => mapOf(id, "deletes"));
  expect(token.bytes()).toEqual(bytes);
  id = "eu";
  expect(token.own.latestFor(slot(0))).toBe(900);
});

it("forgets the least recent clusters rather than outgrow a cookie", () => {
  const ids = ["a", "b", "c", "d"];
  const token = ids.reduce((bytes, id) => visit(bytes, id, 2 ** 40, 64), none);
  expect(ids.map((id) => seen(token, id) > 0)).toEqual([false, true, true, true]);
});

it("rejects a truncated section", () => {
  const token = open(visit(none, "eu", 900), "us").bytes();
  for (let end = 1; end < token.length; end++) {
    expect(() => open(token.subarray(0, end), "eu")).toThrow(DecodeError);
  }
});

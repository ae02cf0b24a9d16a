// What one replica's answers imply for all others on its node.
import { describe, expect, it } from "vitest";
import { instant } from "../../src/base/time.js";
import { incarnation, nodeId } from "../../src/model/ids.js";
import { Contacts } from "../../src/replication/contacts.js";

const everyMs = 200;
const other = { node: nodeId("n2"), incarnation: incarnation(7) };

function requestedAt(ms: number): Contacts {
  const contacts = new Contacts();
  contacts.recordRequest(other, instant(ms));
  return contacts;
}

describe("a copy at rest", () => {
  it("needs no heartbeat while others on its node are asked and answer", () => {
    const contacts = requestedAt(1000);
    contacts.recordContact(other);
    expect(contacts.mayIdle(other, instant(700), instant(1999), everyMs)).toBe(true);
    expect(contacts.mayIdle(other, instant(700), instant(2000), everyMs)).toBe(false);
  });

  it("gets one as soon as its node owes an answer for long, and counts as silent as long", () => {
    const contacts = requestedAt(1000);
    expect(contacts.mayIdle(other, instant(700), instant(1200), everyMs)).toBe(true);
    expect(contacts.isAnswerOwed(instant(1200), everyMs)).toBe(false);
    expect(contacts.isAnswerOwed(instant(1201), everyMs)).toBe(true);
    expect(contacts.mayIdle(other, instant(700), instant(1201), everyMs)).toBe(false);
    contacts.recordRequest(other, instant(1201));
    expect(contacts.silentSince(other)).toBe(1000);
    contacts.recordContact(other);
    expect(contacts.silentSince(other)).toBeUndefined();
    expect(contacts.isAnswerOwed(instant(1300), everyMs)).toBe(false);
  });

  it("joins the heartbeat of another when it had none of its own for long", () => {
    const contacts = requestedAt(9000);
    contacts.recordContact(other);
    expect(contacts.mayIdle(other, instant(4001), instant(9000), everyMs)).toBe(true);
    expect(contacts.mayIdle(other, instant(4000), instant(9000), everyMs)).toBe(false);
  });

  it("gets one a second later by itself, if records have taken the place of heartbeats", () => {
    const contacts = requestedAt(9490);
    contacts.recordContact(other);
    expect(contacts.mayIdle(other, instant(3501), instant(9500), everyMs)).toBe(true);
    expect(contacts.mayIdle(other, instant(3500), instant(9500), everyMs)).toBe(false);
  });

  it("does not rest because an earlier process of the node answered", () => {
    const contacts = requestedAt(1000);
    contacts.recordContact(other);
    const next = { ...other, incarnation: incarnation(8) };
    expect(contacts.mayIdle(next, instant(700), instant(1100), everyMs)).toBe(false);
    contacts.recordRequest(next, instant(1100));
    contacts.recordContact(other);
    expect(contacts.silentSince(next)).toBe(1100);
  });
});

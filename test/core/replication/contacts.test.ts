// One replica's responses show the liveness of all replicas on its node.
import { describe, expect, it } from "vitest";
import { instant } from "../../../src/base/time.js";
import { Contacts } from "../../../src/core/replication/contacts.js";
import { incarnation, nodeId } from "../../../src/model/ids.js";

const heartbeatMs = 200;
const other = { node: nodeId("n2"), incarnation: incarnation(7) };

function requestedAt(ms: number): Contacts {
  const contacts = new Contacts();
  contacts.recordRequest(other, instant(ms));
  return contacts;
}

describe("an idle replica", () => {
  it("needs no heartbeat while others on its node respond to theirs", () => {
    const contacts = requestedAt(1000);
    contacts.recordContact(other);
    expect(contacts.maySkipHeartbeat(other, instant(700), instant(1999), heartbeatMs)).toBe(true);
    expect(contacts.maySkipHeartbeat(other, instant(700), instant(2000), heartbeatMs)).toBe(false);
  });

  it("gets a heartbeat once its node's response is overdue, and counts as silent since", () => {
    const contacts = requestedAt(1000);
    expect(contacts.maySkipHeartbeat(other, instant(700), instant(1200), heartbeatMs)).toBe(true);
    expect(contacts.isResponseOverdue(instant(1200), heartbeatMs)).toBe(false);
    expect(contacts.isResponseOverdue(instant(1201), heartbeatMs)).toBe(true);
    expect(contacts.maySkipHeartbeat(other, instant(700), instant(1201), heartbeatMs)).toBe(false);
    contacts.recordRequest(other, instant(1201));
    expect(contacts.unansweredSince(other)).toBe(1000);
    contacts.recordContact(other);
    expect(contacts.unansweredSince(other)).toBeUndefined();
    expect(contacts.isResponseOverdue(instant(1300), heartbeatMs)).toBe(false);
  });

  it("joins another's heartbeat after a long time without its own", () => {
    const contacts = requestedAt(9000);
    contacts.recordContact(other);
    expect(contacts.maySkipHeartbeat(other, instant(4001), instant(9000), heartbeatMs)).toBe(true);
    expect(contacts.maySkipHeartbeat(other, instant(4000), instant(9000), heartbeatMs)).toBe(false);
  });

  it("gets its own heartbeat a second later if records have replaced heartbeats", () => {
    const contacts = requestedAt(9490);
    contacts.recordContact(other);
    expect(contacts.maySkipHeartbeat(other, instant(3501), instant(9500), heartbeatMs)).toBe(true);
    expect(contacts.maySkipHeartbeat(other, instant(3500), instant(9500), heartbeatMs)).toBe(false);
  });

  it("ignores responses from its node's previous incarnation", () => {
    const contacts = requestedAt(1000);
    contacts.recordContact(other);
    const next = { ...other, incarnation: incarnation(8) };
    expect(contacts.maySkipHeartbeat(next, instant(700), instant(1100), heartbeatMs)).toBe(false);
    contacts.recordRequest(next, instant(1100));
    contacts.recordContact(other);
    expect(contacts.unansweredSince(next)).toBe(1100);
  });
});

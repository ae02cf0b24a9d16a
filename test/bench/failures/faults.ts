// The faults. Machine A is the usual victim. B holds the replica of A's Redis primary, and C is
// Holdfast's Raft leader.

import { setTimeout as delay } from "node:timers/promises";
import type { Link, Machine, Network } from "./network.js";

export type Roles = Readonly<Record<"a" | "b" | "c", Machine>>;

const between = (one: Machine, other: Machine): Link[] => [
  [one, other],
  [other, one],
];

export const faults = {
  kill: async ({ a }) => {
    await a.kill();
    await delay(5000);
    a.start();
    await delay(3000);
  },
  "pause-then-kill": async ({ a, b }) => {
    await b.pause(1000);
    await a.kill();
  },
  "two-pauses": async ({ a, b }) => {
    await b.pause(1000);
    await a.pause(10_000);
    await delay(2000);
  },
  "cut-then-die": async ({ a, b }, network) => {
    await network.cut(between(a, b));
    await delay(5000);
    await network.powerOff(a);
  },
  cut: async ({ a, b }, network) => {
    await network.cut(between(a, b));
    await delay(10_000);
    await network.cut([]);
  },
  "one-way": async ({ a, b, c }, network) => {
    await network.cut([b, c].map((to) => [a, to]));
    await delay(10_000);
    await network.cut([]);
    await delay(2000);
  },
} satisfies Record<string, (roles: Roles, network: Network) => Promise<void>>;

export type FaultName = keyof typeof faults;

// Generates unique IDs (the `Identity` interface) from the operating system's random numbers.

import { randomBytes } from "node:crypto";
import type { Identity } from "../ports/identity.js";

/** 128 random bits each. */
export const randomIdentity: Identity = {
  unique: () => randomBytes(16).toString("hex"),
};

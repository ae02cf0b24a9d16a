// Lets `toEqual` compare byte arrays natively, rather than property by property.
import { expect } from "vitest";

expect.addEqualityTesters([
  (a, b) => {
    const areBytes = a instanceof Uint8Array && b instanceof Uint8Array;
    return areBytes && a.constructor === b.constructor ? Buffer.compare(a, b) === 0 : undefined;
  },
]);

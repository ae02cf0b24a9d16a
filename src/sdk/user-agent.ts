// How the SDK names itself to nodes, which list it for operators.

/** A constant, since a bundled application has no package.json of this package to read. */
export const userAgent = "holdfast-sdk/1.0.0-rc.4";

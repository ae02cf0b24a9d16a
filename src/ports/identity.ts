// The interface for generating unique IDs: request ids, client ids, cluster ids.

/** Creates random identities. Seeded in the simulator. */
export type Identity = {
  /** 32 hexadecimal digits, unique. */
  unique(): string;
};

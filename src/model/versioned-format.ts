// The format byte that starts everything nodes store or send. It gives the cluster version of the
// rest, so that a reader knows which fields to expect, or that it cannot read them.

import { DecodeError, Reader, Writer } from "../base/binary.js";
import type { Shape } from "../base/schema.js";
import { type ClusterVersion, supportedVersions } from "./cluster-version.js";

/** Thrown for data written in a later release's format. */
export class NewerFormatError extends DecodeError {
  /** The cluster version that a release must support to read the data. */
  readonly needed: ClusterVersion;

  constructor(what: string, needed: ClusterVersion) {
    const { newest } = supportedVersions;
    super(`${what} needs cluster version ${needed}; this release supports up to ${newest}`);
    this.needed = needed;
  }
}

/** The versioned encoding of one kind of data, such as "command" or "snapshot". */
export class VersionedFormat<T> {
  readonly #name: string;
  readonly #firstFormat: number;
  readonly #shape: Shape<T>;

  /** @param first the number for cluster version 1. Each later version adds one */
  constructor(what: string, first: number, shape: Shape<T>) {
    this.#name = what;
    this.#firstFormat = first;
    this.#shape = shape;
  }

  /** Encodes a value in the format of this cluster version. */
  encode(value: T, version: ClusterVersion): Uint8Array {
    const writer = new Writer().withVersion(version).u8(this.#firstFormat + version - 1);
    this.#shape.write(writer, value);
    return writer.finish();
  }

  /**
   * @throws {NewerFormatError} when a later release wrote it
   * @throws {DecodeError} when the bytes are malformed
   */
  decode(bytes: Uint8Array): T {
    const reader = new Reader(bytes);
    const actual = reader.u8();
    const version = actual - this.#firstFormat + 1;
    if (version < 1) throw new DecodeError(`${this.#name} has unknown format ${actual}`);
    if (version > supportedVersions.newest) throw new NewerFormatError(this.#name, version);
    const value = this.#shape.read(reader.withVersion(version));
    reader.end();
    return value;
  }
}

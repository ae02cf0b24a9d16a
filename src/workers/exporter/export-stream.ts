// Writes an RDB file to a pipe. Unlike in a file, the header cannot be corrected at the end.

import { utf8 } from "../../base/bytes.js";
import { crc64 } from "../../redis/rdb/crc64.js";
import { opcodes } from "../../redis/rdb/rdb-layout.js";
import { RdbOutput } from "../../redis/rdb/rdb-output.js";
import type { Vendor } from "../../redis/rdb/rdb-values.js";
import { formats, type WrittenFile } from "./export-file.js";

export class ExportStream {
  readonly output: RdbOutput;
  readonly #format: string;
  #checksum = 0n;
  #bytes = 0;

  /** @param write may retain the bytes */
  constructor(write: (bytes: Uint8Array) => void, dialect: Vendor) {
    // Redis reads its field TTLs under the common header too, so only Valkey needs its own.
    this.#format = formats[dialect === "Valkey" ? dialect : "common"];
    this.output = new RdbOutput((bytes) => {
      this.#checksum = crc64(bytes, this.#checksum);
      this.#bytes += bytes.length;
      write(Buffer.from(bytes));
    }).raw(utf8(this.#format));
  }

  finish(): WrittenFile {
    this.output.byte(opcodes.end).flush();
    const checksum = Buffer.alloc(8);
    checksum.writeBigUInt64LE(this.#checksum);
    this.output.raw(checksum).flush();
    return { bytes: this.#bytes, format: this.#format };
  }
}

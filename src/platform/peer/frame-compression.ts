// Compresses cross-region frames off the main thread, and backs off after incompressible ones.

import { deflateRaw, inflateRawSync } from "node:zlib";
import { cache } from "../../gen/messages.js";
import { limits } from "../../model/limits.js";
import { encodePeerFrame } from "./peer-frames.js";

/** Smaller frames are not compressed. */
const bytesMin = 1024;
/** The minimum fraction of bytes that compression must save. */
const savedMin = 0.1;
/** Frames sent uncompressed after an incompressible one. */
const backoffFrames = 32;
/** A fast level: cross-region links are slow, but the sender's CPU is limited too. */
const level = 1;

export class FrameCompression {
  #framesToSkip = 0;

  /** Whether a frame of this size should be compressed. */
  shouldCompress(bytes: number): boolean {
    if (bytes < bytesMin) return false;
    if (this.#framesToSkip === 0) return true;
    this.#framesToSkip--;
    return false;
  }

  /** Calls back with the compressed frame, or with the same one if that saves too little. */
  compress(plain: Buffer, done: (frame: Buffer) => void): void {
    deflateRaw(plain, { level }, (error, compressed) => {
      const isSmaller = error === null && compressed.length < plain.length * (1 - savedMin);
      if (isSmaller) done(encodePeerFrame({ compressed }));
      else {
        this.#framesToSkip = backoffFrames;
        done(plain);
      }
    });
  }
}

/** The messages of a frame. @throws {Error} when it does not decompress or decode */
export function messagesOf(frame: cache.v1.PeerFrame): readonly cache.v1.PeerMessage[] {
  if (frame.compressed.length === 0) return frame.messages;
  // The limit allows one message of the maximum size, plus some overhead.
  const maxOutputLength = 2 * limits.messageBytesMax;
  const plain = inflateRawSync(frame.compressed, { maxOutputLength });
  return cache.v1.PeerFrame.decode(plain).messages;
}

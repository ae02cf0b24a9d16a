// Encodes commands as consecutive RESP requests in one buffer, for test clients.

import { type Arg, encodeChunks } from "../../src/api/http/command-request.js";

export function encodeCommands(commands: readonly (readonly Arg[])[]): Buffer {
  return Buffer.concat([...encodeChunks(commands)]);
}

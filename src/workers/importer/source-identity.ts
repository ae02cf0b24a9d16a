// Asks a source server what it is. No ACL can deny HELLO, but old servers and proxies lack it.

import { errorTextOf, parseReply } from "../../protocol/resp/reply-parser.js";
import { type Connection, listOf, textOf } from "./connection.js";

type Sender = Pick<Connection, "send">;

/** Returns undefined if the server does not reveal it. The connection must use RESP2. */
export async function isClusterNode(connection: Sender): Promise<boolean | undefined> {
  const mode = await helloField(connection, "mode");
  if (mode !== undefined) return mode === "cluster";
  // These keys are in different slots.
  const error = errorTextOf(await connection.send(["EXISTS", "a", "b"]));
  if (error === undefined) return false;
  return /^(?:CROSSSLOT|MOVED|CLUSTERDOWN) /.test(error) ? true : undefined;
}

/** Returns undefined if the server does not reveal it. The connection must use RESP2. */
export async function isReplicaNode(connection: Sender): Promise<boolean | undefined> {
  const role =
    (await helloField(connection, "role")) ??
    textOf(listOf(parseReply(await connection.send(["ROLE"])))[0]);
  return role === "" ? undefined : role !== "master" && role !== "primary";
}

async function helloField(connection: Sender, name: string): Promise<string | undefined> {
  const fields = listOf(parseReply(await connection.send(["HELLO", 2]))).map(textOf);
  const at = fields.indexOf(name);
  return at < 0 ? undefined : fields[at + 1];
}

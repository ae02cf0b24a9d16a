// The CLIENT command: lists, names, kills, unblocks and configures connections.

import { emptyBytes } from "../../../base/bytes.js";
import { errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import {
  type Args,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
} from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";
import { clientInfoLine, clientLines } from "../client-list.js";
import { isVisible, mayControl, viewerOf } from "../client-visibility.js";
import { setCaching, setTracking, trackingInfo } from "./client-tracking.js";

const none = emptyBytes;
const otherUserError = errorReply(
  "NOPERM the connection belongs to another user; this requires the operator role on *",
);

/** @throws {CommandError} when the name has characters that would break CLIENT LIST */
export function parseClientName(arg: Uint8Array | undefined): string {
  const name = textOf(arg ?? none);
  if (/^[!-~]*$/.test(name)) return name;
  throw new CommandError("ERR Client names cannot contain spaces, newlines or special characters.");
}

function setInfo({ library }: Client, args: Args): Reply {
  const value = textOf(args[3] ?? none);
  const option = upper(args[2]);
  if (/[\s]/.test(value)) return errorReply(`ERR ${option} cannot contain spaces or newlines`);
  if (option === "LIB-NAME") library.name = value;
  else if (option === "LIB-VER") library.version = value;
  else return errorReply(`ERR Unrecognized option '${textOf(args[2] ?? none)}'`);
  return ok;
}

function clientType(value: string): string {
  const type = value.toLowerCase();
  if (["normal", "pubsub", "master", "replica", "slave"].includes(type)) return type;
  throw new CommandError(`ERR Unknown client type '${value}'`);
}

type Filter = (one: Client) => boolean;

/** The filter of CLIENT KILL with this name. */
function filterFor(self: Client, option: string, value: string): Filter {
  switch (option) {
    case "ID":
      if (!/^[1-9]\d{0,15}$/.test(value)) {
        throw new CommandError("ERR client-id should be greater than 0");
      }
      return ({ id }) => String(id) === value;
    case "ADDR":
      return ({ address }) => address === value;
    case "LADDR":
      return ({ localAddress }) => localAddress === value;
    case "USER":
      return ({ caller }) => (caller?.name ?? "default") === value;
    case "TYPE": {
      const type = clientType(value);
      return ({ subscribed: { channel, pattern, shard } }) =>
        type === (channel.size + pattern.size + shard.size > 0 ? "pubsub" : "normal");
    }
    case "SKIPME":
      return (one) => value.toLowerCase() === "no" || one !== self;
    default:
      throw new CommandError(syntaxError);
  }
}

function kill(self: Client, args: Args): Reply {
  const clients = [...self.services.clients.values()];
  if (args.length === 3) {
    const address = textOf(args[2] ?? none);
    const match = clients.find((one) => one.address === address);
    if (match === undefined) return errorReply("ERR No such client");
    if (!mayControl(self, match)) return otherUserError;
    match.end();
    return ok;
  }
  const filters: Filter[] = [];
  let skipsSelf = true;
  for (let at = 2; at < args.length; at += 2) {
    const [option, value] = [upper(args[at]), args[at + 1]];
    if (value === undefined) return errorReply(syntaxError);
    if (option === "SKIPME") skipsSelf = false;
    filters.push(filterFor(self, option, textOf(value)));
  }
  const matches = clients.filter(
    (one) => !(skipsSelf && one === self) && filters.every((filter) => filter(one)),
  );
  const killable = matches.filter((one) => mayControl(self, one));
  for (const one of killable) one.end();
  // An error for invisible connections would reveal them.
  const viewer = viewerOf(self);
  return killable.length === 0 && matches.some((one) => isVisible(one, viewer))
    ? otherUserError
    : killable.length;
}

/**
 * Lists the clients of all nodes, or only this node's when called on the cluster port or with ids.
 */
async function list(self: Client, args: Args): Promise<Reply> {
  const option = upper(args[2]);
  const values = args.slice(3).map(textOf);
  if (args.length > 2 && (values.length === 0 || !["ID", "TYPE"].includes(option))) {
    return errorReply(syntaxError);
  }
  if (option === "ID" && values.some((value) => !/^[1-9]\d{0,15}$/.test(value))) {
    return errorReply("ERR Invalid client ID");
  }
  const types = option === "TYPE" ? values.map((value) => clientType(value)) : [];
  const ids = option === "ID" ? values : [];
  const viewer = viewerOf(self);
  const all =
    option !== "ID" && self.kind === "proxy"
      ? (await self.services.pubsub.clients(viewer)).map(({ name }) => textOf(name))
      : clientLines(self.services, viewer);
  const lines = all.filter(
    (line) =>
      (ids.length === 0 || ids.some((id) => line.startsWith(`id=${id} `))) &&
      (types.length === 0 || types.includes(/ flags=P/.test(line) ? "pubsub" : "normal")),
  );
  return { kind: "text", text: lines.map((line) => `${line}\n`).join("") };
}

const modes = { ON: "yes", OFF: "no", SKIP: "not the next" } as const;

/** CLIENT REPLY: suppresses all further replies, or only the next. */
function reply(self: Client, args: Args): Reply | undefined {
  const mode = upper(args[2]);
  if (mode !== "ON" && mode !== "OFF" && mode !== "SKIP") return errorReply(syntaxError);
  if (mode !== "SKIP" || self.replyMode === "yes") self.replyMode = modes[mode];
  return mode === "ON" ? ok : undefined;
}

function isOn([, , mode]: Args): boolean {
  if (!["ON", "OFF"].includes(upper(mode))) throw new CommandError(syntaxError);
  return upper(mode) === "ON";
}

function client(self: Client, args: Args): Reply | undefined | Promise<Reply> {
  switch (upper(args[1])) {
    case "ID":
      return self.id;
    case "GETNAME":
      return self.name === "" ? null : self.name;
    case "SETNAME":
      self.name = parseClientName(args[2]);
      return ok;
    case "SETINFO":
      return setInfo(self, args);
    case "INFO":
      return { kind: "text", text: `${clientInfoLine(self)}\n` };
    case "LIST":
      return list(self, args);
    case "KILL":
      return kill(self, args);
    case "REPLY":
      return reply(self, args);
    case "TRACKING":
      return setTracking(self, args);
    case "CACHING":
      return setCaching(self, upper(args[2]));
    case "GETREDIR":
      return self.tracker === undefined ? -1 : self.tracker.redirect;
    case "TRACKINGINFO":
      return trackingInfo(self);
    case "NO-EVICT":
      // Only validated, since clients are never evicted.
      isOn(args);
      return ok;
    case "NO-TOUCH":
      self.isNoTouch = isOn(args);
      return ok;
    // UNBLOCK
    default:
      return unblock(self, args);
  }
}

function unblock(self: Client, [, , id, reason]: Args): Reply {
  if (!["", "TIMEOUT", "ERROR"].includes(upper(reason))) {
    return errorReply("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  const blocked = self.services.clients.get(integerOf(id));
  if (blocked === undefined) return 0;
  if (!mayControl(self, blocked)) return otherUserError;
  return blocked.waits.end(upper(reason) === "ERROR" ? "error" : "timeout") ? 1 : 0;
}

const parts = {
  id: 2,
  getname: 2,
  setname: 3,
  setinfo: 4,
  info: 2,
  list: -2,
  kill: -3,
  reply: 3,
  tracking: -3,
  caching: 3,
  getredir: 2,
  trackinginfo: 2,
  "no-evict": 3,
  "no-touch": 3,
  unblock: -3,
};

export const clientCommand = clientCommands("connection", {
  client: [-2, "Inspects and manages client connections.", { parts, serve: client }],
});

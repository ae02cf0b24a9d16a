// Redis commands on the client's own connection, such as PING, AUTH, HELLO, SELECT and RESET.

import { emptyBytes } from "../../../base/bytes.js";
import { errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import { type Args, CommandError, syntaxError, textOf, upper } from "../../../redis/types/args.js";
import { redisVersion } from "../../../redis/types/version.js";
import { type Client, clientCommands, noAuthError } from "../client.js";
import { andThen, type MaybeAsync } from "../maybe-async.js";
import { clientCommand, parseClientName } from "./client.js";

const none = emptyBytes;
const pong: Reply = { kind: "status", text: "PONG" };

function ping(client: Client, args: Args): Reply | Promise<Reply> {
  if (args.length > 2) throw new CommandError("ERR wrong number of arguments for 'ping' command");
  const { isSubscriber, version, isImporter, services } = client;
  // As with Redis, an importer has received all earlier changes when it gets the reply.
  if (isImporter && client.tracker !== undefined) {
    return services.tracking.catchUp().then(() => pong);
  }
  const error = services.readiness.error(client.kind, client.readsReplicas);
  if (error !== undefined) return error;
  if (isSubscriber && version === 2) return ["pong", args[1] ?? ""];
  return args[1] ?? pong;
}

function select(client: Client, [, number]: Args): Reply {
  const { database, namespace } = client.services.databases.parseIndex(number, client.kind);
  client.database = database;
  client.namespace = namespace;
  return ok;
}

function hello(client: Client, args: Args): Reply {
  const requested = args.length > 1 ? Number(textOf(args[1] ?? none)) : client.version;
  if (!Number.isSafeInteger(requested)) {
    return errorReply("ERR Protocol version is not an integer or out of range");
  }
  if (requested !== 2 && requested !== 3) return errorReply("NOPROTO unsupported protocol version");
  let name: string | undefined;
  let credentials: Parameters<Client["signIn"]> | undefined;
  for (let at = 2; at < args.length; at++) {
    const option = upper(args[at]);
    if (option === "AUTH" && at + 2 < args.length) {
      const [user, password] = [args[++at] ?? none, args[++at] ?? none].map(textOf);
      credentials = [user, password ?? ""];
    } else if (option === "SETNAME" && at + 1 < args.length) name = parseClientName(args[++at]);
    else return errorReply(`ERR Syntax error in HELLO option '${textOf(args[at] ?? none)}'`);
  }
  // Authenticate last, so that a malformed request does not change the connection's user.
  const failure = credentials && client.signIn(...credentials);
  if (failure !== undefined) return failure;
  if (client.caller === undefined) {
    const denial = client.denial("see");
    // A more specific reason, such as an expired certificate, takes precedence.
    if (denial !== undefined && denial.text !== noAuthError) return denial;
    const rule = "HELLO must be called with the client already authenticated";
    return errorReply(`NOAUTH ${rule}, otherwise the HELLO <proto> AUTH <user> <pass> option`);
  }
  client.version = requested;
  if (name !== undefined) client.name = name;
  const entries: [Reply, Reply][] = [
    ["server", "redis"],
    ["version", redisVersion],
    ["proto", requested],
    ["id", client.id],
    ["mode", client.kind === "cluster" ? "cluster" : "standalone"],
    ["role", "master"],
    ["modules", []],
  ];
  return { kind: "map", entries };
}

function reset(self: Client): MaybeAsync<Reply> {
  return andThen(self.services.pubsub.unsubscribeAll(self), () => resetState(self));
}

function resetState(self: Client): Reply {
  const { tracking, databases } = self.services;
  self.services.stats.monitors.remove(self);
  if (self.tracker !== undefined) tracking.end(self.tracker);
  self.tracker = undefined;
  self.replyMode = "yes";
  self.transaction = undefined;
  self.watched = [];
  self.version = 2;
  self.name = "";
  self.readsReplicas = false;
  self.isNoTouch = false;
  self.signOut();
  self.database = 0;
  self.namespace = databases.namespaceOf(0) ?? self.namespace;
  return { kind: "status", text: "RESET" };
}

const forSubscribers = { allowsSubscribers: true } as const;

const ownCommands = clientCommands("connection", {
  ping: [-1, "Returns PONG, or the given message.", { allowsSubscribers: true, serve: ping }],
  echo: [2, "Returns the given message.", { serve: (_client, args) => args[1] ?? null }],
  auth: [
    -2,
    "Authenticates with a token and an optional user name.",
    {
      serve: (self, args) => {
        if (args.length > 3) return errorReply(syntaxError);
        const token = textOf(args.at(-1) ?? none);
        return self.signIn(args.length === 3 ? textOf(args[1] ?? none) : undefined, token) ?? ok;
      },
    },
  ],
  hello: [-1, "Selects the protocol version and optionally authenticates.", { serve: hello }],
  select: [2, "Selects a database.", { serve: select }],
  readonly: [
    1,
    "Allows reads from replicas on this node.",
    {
      serve: (self) => {
        self.readsReplicas = true;
        return ok;
      },
    },
  ],
  readwrite: [
    1,
    "Sends reads to primaries again.",
    {
      serve: (self) => {
        self.readsReplicas = false;
        return ok;
      },
    },
  ],
  asking: [1, "Has no effect: slots are never partially migrated.", { serve: () => ok }],
  reset: [
    1,
    "Resets the connection state.",
    { ...forSubscribers, isImmediate: true, serve: reset },
  ],
  quit: [
    -1,
    "Closes the connection.",
    {
      ...forSubscribers,
      isImmediate: true,
      serve: (self) => {
        self.end();
        return ok;
      },
    },
  ],
});

export const connectionCommands = [...ownCommands, ...clientCommand];

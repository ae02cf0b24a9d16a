// Commands and replies as plain values, and functions to inspect them.

/** A command's name and arguments as Latin-1 strings. */
export type Command = readonly string[];

/** A scalar starts with its RESP type: "$text", ":1", "-ERR …". The pairs of a map are flat. */
export type Reply = string | { readonly type: string; readonly items: readonly Reply[] };

export const itemsOf = (reply: Reply | undefined): readonly Reply[] =>
  typeof reply === "object" ? reply.items : [];

export const isError = (reply: Reply | undefined): reply is string =>
  typeof reply === "string" && reply.startsWith("-");

export const nameOf = (command: Command): string => command[0]?.toUpperCase() ?? "";

export const withItems = (
  reply: Reply,
  change: (items: readonly Reply[]) => readonly Reply[],
): Reply => (typeof reply === "string" ? reply : { type: reply.type, items: change(reply.items) });

export const mapScalars = (reply: Reply, change: (scalar: string) => string): Reply =>
  typeof reply === "string"
    ? change(reply)
    : withItems(reply, (items) => items.map((item) => mapScalars(item, change)));

export const has = (command: Command, option: string): boolean =>
  command.some((arg) => arg.toUpperCase() === option);

/** Whether the command has one of the space-separated names. */
export const isOneOf = (command: Command, names: string): boolean =>
  names.split(" ").includes(nameOf(command));

/** Removes the fields with matching names, and their values, at every depth. */
export const withoutFields = (reply: Reply, names: RegExp): Reply =>
  withItems(reply, (items) =>
    items.flatMap((item, at) => {
      const name = items[at - (at % 2)];
      return typeof name === "string" && names.test(name) ? [] : [withoutFields(item, names)];
    }),
  );

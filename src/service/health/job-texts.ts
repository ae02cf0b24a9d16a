// The warnings about workers, each with its cause, consequence and remedy.

import { type Job, qualifiedName } from "../../model/worker-jobs.js";
import { listText } from "../admin/removal-loss.js";

export type JobGroup = Omit<Job, "name"> & { readonly names: readonly string[] };

const commandNamesMax = 20;

export function namespacesText(names: readonly string[]): string {
  return `namespace${names.length === 1 ? "" : "s"} ${listText(names)}`;
}

export function absentWorkerText(group: JobGroup): string {
  const { kind, names, user } = group;
  const namespaces = namespacesText(names);
  switch (kind) {
    case "origin":
      return (
        `no origin worker serves ${namespaces}, so nothing is loaded from the origin or written ` +
        "to it: start `holdfast origin`, read its log if it runs, or if it was retired, run " +
        `\`cachectl namespace set ${names.length === 1 ? names[0] : "NAME"} origin=none ` +
        "write_policy=cache`"
      );
    case "import":
      return (
        `no importer serves ${namespaces}, so requests fail before the cutover, and the source ` +
        "misses changes after it: start one with `cachectl import URL --follow`, or end the " +
        "migration with `cachectl import finish`"
      );
    case "cdc":
      return (
        `no origin worker follows the database for ${namespaces}, so changed rows are not ` +
        "invalidated: start `holdfast origin`, read the logs of those that run, or " +
        `${forgetAdvice(group)} and drop its replication slot once no worker uses it`
      );
    case "purge":
      return (
        `no purge worker ${user === undefined ? "" : `of user ${user} `}serves ` +
        `${listText(names)}, so invalidated pages stay cached there: ` +
        `start \`holdfast purge\`, or ${forgetAdvice(group)}`
      );
  }
}

export function failingWorkerText({ kind, names, user }: JobGroup, cause: string): string {
  const namespaces = namespacesText(names);
  switch (kind) {
    case "origin":
      return (
        `loads or writes of ${namespaces} fail in the origin (${cause}): check the origin and ` +
        "the worker's credentials, and see `cachectl origin status`"
      );
    case "import":
      return (
        `the import of ${namespaces} is failing (${cause}), so the two sides may differ: check ` +
        "the source server, and see `cachectl import status`"
      );
    case "cdc":
      return (
        `CDC for ${namespaces} is failing or late (${cause}), so old rows may be served unless ` +
        "another worker follows the database: check it and the network to it, and see " +
        "`cachectl origin status`"
      );
    case "purge":
      return (
        (user === undefined ? "" : `user ${user} reports that `) +
        `purges of ${listText(names)} are failing or late (${cause}), so invalidated pages stay ` +
        "cached there: check the CDN, its token and the worker's log"
      );
  }
}

function forgetAdvice({ kind, names, user }: JobGroup): string {
  // Without names, the command forgets all jobs of the kind, including those of other users.
  const isAll = names.length > commandNamesMax && user === undefined;
  const listed = isAll ? [] : names.map((name) => qualifiedName({ kind, name, user }));
  const separator = listed.some((name) => name.startsWith("-")) ? ["--"] : [];
  const words = [kind, ...separator, ...listed.map(shellWord)];
  const command = `cachectl worker forget ${words.join(" ")}`;
  // A purge worker that was rolled back does its job, but no longer reports it.
  const reason = kind === "purge" ? "was retired or downgraded" : "was retired";
  return `if it ${reason}, run \`${command}\``;
}

function shellWord(text: string): string {
  return /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

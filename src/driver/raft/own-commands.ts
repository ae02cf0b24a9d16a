// Submits the commands that a node issues by itself, such as reports, whose result nobody awaits.

import { after, type Duration } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import type { NodeOptions } from "../node-options.js";
import type { Submitter } from "./submitter.js";

/** How long a node keeps trying, for example to report a deposed primary's lost records. */
const retryMs: Duration = 60_000;

/** Only a command that is retried needs a request id. */
export function submitOwnCommand(
  submitter: Submitter,
  { clock, identity }: NodeOptions["ports"],
  own: { readonly command: Command; readonly basisIndex: number; readonly retry: boolean },
): void {
  const { command, basisIndex, retry } = own;
  if (!retry) {
    submitter.submitOnce(command, basisIndex);
    return;
  }
  const deadline = after(clock.now(), retryMs);
  const submission = { command, basisIndex, requestId: identity.unique(), deadline };
  submitter.submit(submission, () => undefined);
}

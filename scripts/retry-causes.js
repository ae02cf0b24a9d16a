// Decides which failures CI may retry. Anything that is not listed here fails the run, since a
// retry would hide an intermittent bug.

/** What a busy machine can cause. */
const environmental = [
  // Another process took the port.
  /EADDRINUSE|address already in use/i,
  // A process started too slowly.
  /did not start/,
  // A request timed out or was shed.
  /\b(?:DEADLINE_EXCEEDED|INDETERMINATE|OVERLOADED)\b/,
  // A starved node lost its lease, its leader or its place among the in-sync replicas.
  /\b(?:NO_PRIMARY|NO_LEADER|NOT_ENOUGH_REPLICAS)\b/,
];

/** Signs of a bug, even if the message also names a cause above. */
const finding =
  /(?:Assertion|Range|Reference|Type)Error|Violation|INTERNAL|CORRUPT|\b(?:lost|stale)\b/;

/** Whether there are failure messages, and the machine can have caused every one. */
export function areEnvironmental(messages) {
  // Strip stack frames, whose file names could match the patterns.
  const texts = messages.map((message) => message.replace(/\n\s+at .*/g, ""));
  return (
    texts.length > 0 &&
    texts.every((text) => environmental.some((cause) => cause.test(text)) && !finding.test(text))
  );
}

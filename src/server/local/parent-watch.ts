// Detects that the process that started this program has ended. npm runs programs through a shell,
// which survives a killed npm. So the shell's own parent is watched too, where /proc exists.

import { readFileSync } from "node:fs";

/** Milliseconds between checks. */
const pollMs = 250;

/** Calls `onExit` once when the parent has died. Returns a function that stops watching. */
export function watchParent(onExit: () => void): () => void {
  const parent = process.ppid;
  const grandparent = isCommandShell(parent) ? parentOf(parent) : undefined;
  const timer = setInterval(() => {
    // Windows does not give an orphan a new parent.
    const orphaned = process.platform === "win32" ? !isRunning(parent) : process.ppid !== parent;
    const shellOrphaned = grandparent !== undefined && parentOf(parent) !== grandparent;
    if (!orphaned && !shellOrphaned) return;
    clearInterval(timer);
    onExit();
  }, pollMs);
  timer.unref();
  return () => clearInterval(timer);
}

export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
  // In a container without an init process, an orphan that has exited remains as a zombie.
  return !/\) Z /.test(readProc(`${pid}/stat`) ?? "");
}

/** Whether the process is a shell that runs one command, as npm's shells do. */
function isCommandShell(pid: number): boolean {
  const args = readProc(`${pid}/cmdline`)?.split("\0") ?? [];
  return /(?:^|\/)(?:ba|da|z|k)?sh$/.test(args[0] ?? "") && args[1] === "-c";
}

function parentOf(pid: number): number | undefined {
  // The command's name is in parentheses and may contain anything. The state and the parent follow.
  const fields = /\)\s+\S\s+(\d+)/.exec(readProc(`${pid}/stat`) ?? "");
  return fields === null ? undefined : Number(fields[1]);
}

function readProc(path: string): string | undefined {
  try {
    return readFileSync(`/proc/${path}`, "utf8");
  } catch {
    return undefined;
  }
}

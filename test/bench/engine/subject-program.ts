// The entry point of the engine benchmark's child processes. Its arguments select the store and its
// size.

import { serve } from "../../support/subprocess.js";
import { memorySubject } from "./memory-subject.js";
import { idleSubject, pauseSubject, surgeSubject } from "./pause-subject.js";
import { speedSubject } from "./speed-subject.js";
import type { SubjectApi } from "./subject.js";

const [role, kind = "", size = "0"] = process.argv.slice(2);

function handlersOf(items: number): SubjectApi {
  switch (role) {
    case "memory":
      return memorySubject(kind, items);
    case "speed":
      return speedSubject(kind, items);
    case "pause":
      return pauseSubject(items);
    case "surge":
      return surgeSubject(items);
    case "idle":
      return idleSubject();
    default:
      throw new Error(`no subject is called ${role}`);
  }
}

serve(handlersOf(Number(size)));

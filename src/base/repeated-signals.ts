// One Ctrl-C can arrive twice: from the terminal, and again from npm, which forwards it to its
// script. Programs that treat a second signal as "stop at once" must not count that one.

/** Signals within this many milliseconds of the first belong to the same request. */
export const repeatedSignalMs = 1000;

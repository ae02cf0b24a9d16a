// The IPC messages between launchers and their children. They replace signals, with which Windows
// would end a process at once.

export type NodeNotice =
  /** `stopMsMax` is its `--stop-timeout`, which grows with its memory. */
  | { readonly kind: "started"; readonly stopMsMax: number }
  /**
   * The node is exiting. `message` is one line. `storeIsLost` means that its store cannot be
   * reopened.
   */
  | { readonly kind: "failed"; readonly message: string; readonly storeIsLost: boolean };

export type LauncherNotice =
  /** The whole cluster stops, so do not hand over. */
  | { readonly kind: "stop" }
  /** Only the nodes of this machine stop, so hand over as after SIGTERM. */
  | { readonly kind: "leave" }
  /** To another launcher: keep running when the sender exits. */
  | { readonly kind: "detach" };

/** From a launcher to the launcher that started it: its cluster serves. */
export type ReadyNotice = { readonly banner: string };

// The IPC messages between `holdfast dev` and its nodes.

export type NodeNotice =
  /** `stopMsMax` is its `--stop-timeout`, which grows with its memory. */
  | { readonly kind: "started"; readonly stopMsMax: number }
  /**
   * The node is exiting. `message` is one line. `storeIsLost` means that its store cannot be
   * reopened.
   */
  | { readonly kind: "failed"; readonly message: string; readonly storeIsLost: boolean };

/** From the launcher: the whole cluster stops, so do not hand over. */
export type LauncherNotice = { readonly kind: "stop" };

// The deliberate breaks of the latest release's interfaces. Recording a release empties this list.

export type Removal = {
  /** The snapshot in interfaces/. */
  readonly file: string;
  /** Exactly what `breakingChanges` reports. */
  readonly breaks: readonly string[];
  /** Text that the upgrade notes of the coming release must contain. */
  readonly step: string;
};

export const removals: readonly Removal[] = [];

// The console's confirmation dialog, which submits an action and shows any error.

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Action, ActionResult } from "../api/console/view.js";
import { withCode } from "./texts.js";

/** An action without its request id, which is generated for each confirmation. */
type ActionRequest<T extends Action = Action> = T extends Action ? Omit<T, "requestId"> : never;

export type ConfirmPrompt = {
  readonly title: ComponentChildren;
  readonly text: string;
  readonly verb: string;
  readonly action: ActionRequest;
  /** Called after the action has succeeded. */
  readonly onDone?: () => void;
};

export type SendAction = (action: Action) => Promise<ActionResult>;

/** Adds a random request id, so that a retry on another node is deduplicated. */
function withRequestId(request: ActionRequest): Action {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  const requestId = [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  return { ...request, requestId } as Action;
}

/** A modal dialog. It stays open while a request is in flight, which cannot be cancelled. */
export function Dialog({
  title,
  isBusy,
  onClose,
  children,
}: {
  readonly title: ComponentChildren;
  readonly isBusy: boolean;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}) {
  const dialog = useRef<HTMLDialogElement>(null);
  const show = (): void => dialog.current?.showModal();
  useEffect(show, []);
  // Browsers ignore `preventDefault` when Escape is pressed twice.
  return (
    <dialog
      ref={dialog}
      onCancel={(event) => isBusy && event.preventDefault()}
      onClose={isBusy ? show : onClose}
      aria-labelledby="dialog-title"
    >
      <h2 id="dialog-title">
        <span>{title}</span>
      </h2>
      {children}
    </dialog>
  );
}

export function Buttons({
  verb,
  isBusy,
  isIdle = false,
  onClose,
  onSubmit,
}: {
  readonly verb: string;
  readonly isBusy: boolean;
  /** Whether there is nothing to submit yet. */
  readonly isIdle?: boolean;
  readonly onClose: () => void;
  readonly onSubmit: () => void;
}) {
  return (
    <div class="buttons">
      <button type="button" disabled={isBusy} onClick={onClose}>
        Cancel
      </button>
      <button type="button" class="go" disabled={isBusy || isIdle} onClick={onSubmit}>
        {isBusy ? "Working…" : verb}
      </button>
    </div>
  );
}

/** Runs one action at a time and exposes its error. */
export function useAction(act: SendAction) {
  const idle = { isBusy: false, error: "", isLoss: false };
  const [state, setState] = useState(idle);
  const run = async (request: ActionRequest): Promise<boolean> => {
    setState({ isBusy: true, error: "", isLoss: false });
    const { error } = await act(withRequestId(request));
    const isLoss = error?.code === "LOSS_NOT_ACCEPTED";
    setState({ isBusy: false, error: error?.message ?? "", isLoss });
    return error === undefined;
  };
  return { ...state, run, reset: () => setState(idle) };
}

export function Confirm({
  prompt: { title, text, verb, action, onDone },
  act,
  onClose,
}: {
  readonly prompt: ConfirmPrompt;
  readonly act: SendAction;
  readonly onClose: () => void;
}) {
  const { isBusy, error, run } = useAction(act);
  const submit = async (): Promise<void> => {
    if (!(await run(action))) return;
    onClose();
    onDone?.();
  };
  return (
    <Dialog title={title} isBusy={isBusy} onClose={onClose}>
      <p>{text}</p>
      {error !== "" && <p role="alert">{withCode(error)}</p>}
      <Buttons verb={verb} isBusy={isBusy} onClose={onClose} onSubmit={() => void submit()} />
    </Dialog>
  );
}

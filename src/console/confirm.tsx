// The console's confirmation dialog and namespace settings form. Both submit an action and show any
// error.

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Action, ActionResult, NamespaceView, SettingView } from "../api/console/view.js";

/** An action without its request id, which is generated for each confirmation. */
type ActionRequest<T extends Action = Action> = T extends Action ? Omit<T, "requestId"> : never;

export type ConfirmPrompt = {
  readonly title: string;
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

/** A modal dialog. */
function Dialog({
  title,
  onClose,
  children,
}: {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby="dialog-title">
      <h2 id="dialog-title">{title}</h2>
      {children}
    </dialog>
  );
}

function Buttons({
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
      <button type="button" onClick={onClose}>
        Cancel
      </button>
      <button type="button" class="go" disabled={isBusy || isIdle} onClick={onSubmit}>
        {isBusy ? "Working…" : verb}
      </button>
    </div>
  );
}

/** Runs one action at a time and exposes its error. */
function useAction(act: SendAction) {
  const [state, setState] = useState({ isBusy: false, error: "", isLoss: false });
  const run = async (request: ActionRequest): Promise<boolean> => {
    setState({ isBusy: true, error: "", isLoss: false });
    const { error } = await act(withRequestId(request));
    const isLoss = error?.code === "LOSS_NOT_ACCEPTED";
    setState({ isBusy: false, error: error?.message ?? "", isLoss });
    return error === undefined;
  };
  return { ...state, run };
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
    <Dialog title={title} onClose={onClose}>
      <p>{text}</p>
      {error !== "" && <p role="alert">{error}</p>}
      <Buttons verb={verb} isBusy={isBusy} onClose={onClose} onSubmit={() => void submit()} />
    </Dialog>
  );
}

/** Edits a namespace's settings in three stages: form, preview and submission. */
export function PolicyForm({
  namespace: { name, config, version },
  settings,
  act,
  onClose,
}: {
  readonly namespace: NamespaceView;
  readonly settings: readonly SettingView[];
  readonly act: SendAction;
  readonly onClose: () => void;
}) {
  // The initial values and version, so that a concurrent change is not silently overwritten.
  const [base] = useState({ config, version });
  const [edits, setEdits] = useState<Readonly<Record<string, string>>>({});
  const [isValid, setIsValid] = useState(false);
  const { isBusy, error, isLoss, run } = useAction(act);
  // The review shows the loss, so that it is accepted for exactly these changes.
  const isReviewing = isValid || isLoss;
  const changes = Object.entries(edits).filter(([key, value]) => value !== base.config[key]);
  const request = { kind: "set-policy", namespace: name, version: base.version } as const;
  const verb = isReviewing ? "Apply" : "Review…";
  const submit = async (): Promise<void> => {
    if (isLoss) setIsValid(true);
    const isDone = await run({
      ...request,
      acceptLoss: isLoss,
      config: Object.fromEntries(changes),
      isTrial: !isReviewing,
    });
    if (isDone && isReviewing) onClose();
    else if (isDone) setIsValid(true);
  };
  return (
    <Dialog
      title={isReviewing ? `Apply these changes to ${name}?` : `Settings of ${name}`}
      onClose={onClose}
    >
      {isReviewing ? (
        <ul class="changes">
          {changes.map(([key, value]) => (
            <li key={key}>
              <code>{key}</code>: {base.config[key]} → <b>{value}</b>
            </li>
          ))}
        </ul>
      ) : (
        <div class="fields">
          {settings.map((setting) => (
            <SettingField
              key={setting.name}
              setting={setting}
              value={edits[setting.name] ?? base.config[setting.name] ?? ""}
              onInput={(value) => setEdits({ ...edits, [setting.name]: value })}
            />
          ))}
        </div>
      )}
      {error !== "" && <p role="alert">{error}</p>}
      <Buttons
        verb={isLoss ? "Accept the loss" : verb}
        isBusy={isBusy}
        isIdle={changes.length === 0}
        onClose={onClose}
        onSubmit={() => void submit()}
      />
    </Dialog>
  );
}

function SettingField({
  setting: { name, help, words },
  value,
  onInput,
}: {
  readonly setting: SettingView;
  readonly value: string;
  readonly onInput: (value: string) => void;
}) {
  const id = `setting-${name}`;
  return (
    <div class="field">
      <label for={id}>
        <code>{name}</code>
      </label>
      {words.length > 0 ? (
        <select id={id} value={value} onChange={(event) => onInput(event.currentTarget.value)}>
          {words.map((word) => (
            <option key={word}>{word}</option>
          ))}
        </select>
      ) : (
        <input id={id} value={value} onInput={(event) => onInput(event.currentTarget.value)} />
      )}
      <small>{help}</small>
    </div>
  );
}

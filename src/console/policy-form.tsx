// The console's form for the settings of a namespace.

import { useState } from "preact/hooks";
import type { NamespaceView, SettingView } from "../api/console/view.js";
import { Buttons, Dialog, type SendAction, useAction } from "./confirm.js";
import { withCode } from "./texts.js";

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
  // The values that the user has seen, so that a concurrent change is not silently overwritten.
  const [base, setBase] = useState({ config, version, notice: "" });
  const [edits, setEdits] = useState<Readonly<Record<string, string>>>({});
  const [isValid, setIsValid] = useState(false);
  const { isBusy, error, isLoss, run, reset } = useAction(act);
  // The review shows the loss, so that it is accepted for exactly these changes.
  const isReviewing = isValid || isLoss;
  const changes = Object.entries(edits).filter(([key, value]) => value !== base.config[key]);
  // The edits are kept, but must be reviewed again.
  if (version > base.version && !isBusy) {
    setBase({ config, version, notice: concurrentChangeText(base.config, config) });
    setEdits(Object.fromEntries(changes));
    setIsValid(false);
    reset();
  }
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
      {...{ isBusy, onClose }}
    >
      {isReviewing ? (
        <Changes changes={changes} before={base.config} />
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
      {base.notice !== "" && <p class="banner">{base.notice}</p>}
      {error !== "" && <p role="alert">{withCode(error)}</p>}
      <Buttons
        verb={isLoss ? "Accept the loss" : verb}
        isIdle={changes.length === 0}
        {...{ isBusy, onClose }}
        onSubmit={() => void submit()}
      />
    </Dialog>
  );
}

type Config = NamespaceView["config"];

function concurrentChangeText(before: Config, after: Config): string {
  const changes = Object.entries(after)
    .filter(([name, value]) => value !== before[name])
    .map(([name, value]) => `${name} is now ${value}`);
  const what = changes.length === 0 ? "" : `: ${changes.join(", ")}`;
  return `The settings were changed elsewhere${what}. Your edits are kept.`;
}

function Changes({
  changes,
  before,
}: {
  readonly changes: readonly (readonly [name: string, value: string])[];
  readonly before: Config;
}) {
  return (
    <ul class="changes">
      {changes.map(([name, value]) => (
        <li key={name}>
          <code>{name}</code>: {before[name]} → <b>{value}</b>
        </li>
      ))}
    </ul>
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
      <small>{withCode(help)}</small>
    </div>
  );
}

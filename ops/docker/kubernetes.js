// Reads from the Kubernetes API with the pod's service account, for leave.mjs and zone.mjs.
import { readFile } from "node:fs/promises";

const url = process.env.KUBERNETES_API_URL || "https://kubernetes.default.svc";
const account =
  process.env.KUBERNETES_ACCOUNT_DIR || "/var/run/secrets/kubernetes.io/serviceaccount";

export async function fetchObject(path, timeoutMs) {
  const token = await readFile(`${account}/token`, "utf8");
  return fetch(`${url.replace(/\/$/, "")}${path}`, {
    headers: { authorization: `Bearer ${token.trim()}` },
    signal: AbortSignal.timeout(timeoutMs),
  });
}

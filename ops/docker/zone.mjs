// A Kubernetes init container: writes the host's zone label to the given file, in the format of
// `holdfast --config`. Pods cannot otherwise see their host's labels. A host without the label is
// its own zone.
import { readFile, writeFile } from "node:fs/promises";

const [file] = process.argv.slice(2);
const machine = process.env.NODE_NAME;
const token = await readFile("/var/run/secrets/kubernetes.io/serviceaccount/token", "utf8");
const answer = await fetch(`https://kubernetes.default.svc/api/v1/nodes/${machine}`, {
  headers: { authorization: `Bearer ${token.trim()}` },
  signal: AbortSignal.timeout(10_000),
});
if (!answer.ok) {
  throw new Error(`cannot read the labels of ${machine}: ${answer.status} ${await answer.text()}`);
}
const { metadata } = await answer.json();
const zone = metadata.labels?.["topology.kubernetes.io/zone"] ?? machine;
await writeFile(file, JSON.stringify({ zone }));
process.stdout.write(`${machine} is in zone ${zone}\n`);

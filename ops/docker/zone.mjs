// A Kubernetes init container: writes the host's zone label to the given file, in the format of
// `holdfast --config`. Pods cannot otherwise see their host's labels. A host without the label is
// its own zone.
import { writeFile } from "node:fs/promises";
import { fetchObject } from "./kubernetes.js";

const [file] = process.argv.slice(2);
const machine = process.env.NODE_NAME;
const answer = await fetchObject(`/api/v1/nodes/${machine}`, 10_000);
if (!answer.ok) {
  throw new Error(`cannot read the labels of ${machine}: ${answer.status} ${await answer.text()}`);
}
const { metadata } = await answer.json();
const zone = metadata.labels?.["topology.kubernetes.io/zone"] ?? machine;
await writeFile(file, JSON.stringify({ zone }));
process.stdout.write(`${machine} is in zone ${zone}\n`);

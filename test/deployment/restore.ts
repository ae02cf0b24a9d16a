// Runs the backup and restore commands of the Kubernetes guide against the chart's cluster.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { codeBlocks, shellCommands } from "../docs/code-blocks.js";
import { repoRoot } from "../support/machine.js";
import { type DeploymentContext, resize } from "./scaling.js";

export async function restore(context: DeploymentContext): Promise<void> {
  const { kubelet, print } = context;
  const clusterId = async (): Promise<string> =>
    JSON.parse(await kubelet.exec(["cachectl", "status", "--json"])).clusterId;
  await resize(context, 3);
  await (await context.application()).stop(true);
  const lostId = await clusterId();
  const page = readFileSync(join(repoRoot, "docs/operations/kubernetes.md"), "utf8");
  const section = page.split("\n## ").find((text) => text.startsWith("Backup and restore")) ?? "";
  const files = new Map<string, Buffer>();
  for (const { line } of codeBlocks(section).flatMap(({ code }) => shellCommands(code))) {
    print(`  $ ${line}`);
    await runCommand(context, line.split(/ +/), files);
  }
  await context.release.waitForUpdate(600);
  await resize(context, 3);
  const id = await clusterId();
  if (!id.startsWith(`${lostId}.`)) throw new Error(`${id} was not recovered from ${lostId}`);
  await (await context.application()).stop(false);
}

/** `exec` and `cp` go to the kubelet's stand-in. @param files those on the operator's machine */
async function runCommand(
  { release, kubelet }: DeploymentContext,
  [program, ...args]: readonly string[],
  files: Map<string, Buffer>,
): Promise<unknown> {
  if (program === "helm") return release.helm(...args);
  if (program === "sh") return release.waitForUpdate(Number(args.at(-1)));
  const [verb, target = "", destination = ""] = args.filter((arg) => arg !== "-i");
  if (verb === "cp") {
    const [pod = "", path] = destination.split(":");
    return kubelet.pipe(pod, ["dd", `of=${path}`], files.get(target));
  }
  if (verb !== "exec") return release.kubectl(...args);
  const command = args.slice(args.indexOf("--") + 1);
  const [redirection, file = ""] = /^[<>]$/.test(command.at(-2) ?? "") ? command.splice(-2) : [];
  const input = redirection === "<" ? files.get(file) : undefined;
  const output = await kubelet.pipe(target.replace("deploy/", ""), command, input);
  return redirection === ">" ? files.set(file, output) : output;
}

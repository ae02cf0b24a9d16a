// What pods of ops/ use of Kubernetes' API, for a list of objects. It obeys their roles, so
// a missing right fails here as it would there. An account's token is its name.
import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import type { Secret } from "kubernetes-types/core/v1.js";
import type { Role, RoleBinding } from "kubernetes-types/rbac/v1.js";
import { type KubernetesObject, objectOf } from "./chart.js";

const paths = /^\/(?:api|apis\/(\w+))\/v1\/(?:namespaces\/([^/]+)\/)?(\w+)\/([^/]+)$/;

type Request = { account: string; verb: string; group: string; resource: string; name: string };

export class ApiServer {
  readonly objects: KubernetesObject[];
  /** The requests that the roles did not allow. */
  readonly refused: string[] = [];
  /** Called with the name of each secret that is written. */
  onSecret: (name: string) => void = () => undefined;
  #version = 0;

  constructor(objects: readonly KubernetesObject[]) {
    this.objects = structuredClone([...objects]);
  }

  get statefulSet(): StatefulSet {
    return objectOf(this.objects, "StatefulSet");
  }

  /** As `kubectl create secret generic`, also in place of an earlier one. */
  createSecret(name: string, files: Readonly<Record<string, string>>): void {
    const data = Object.entries(files).map(([file, content]) => [file, btoa(content)]);
    const metadata = { name, namespace: this.statefulSet.metadata?.namespace ?? "" };
    this.#store({ metadata, data: Object.fromEntries(data) });
  }

  filesOf(secret: string): Record<string, string> {
    const { data = {} } = objectOf<Secret>(this.objects, "Secret", secret);
    return Object.fromEntries(Object.entries(data).map(([file, content]) => [file, atob(content)]));
  }

  readonly handle = (request: IncomingMessage, response: ServerResponse): void => {
    void text(request).then((body) => {
      const [status, answer] = this.#answer(request, body);
      response.writeHead(status).end(JSON.stringify(answer));
    });
  };

  #answer({ url = "", method, headers }: IncomingMessage, body: string): [number, object] {
    const [, group = "", namespace, resource = "", name = ""] = paths.exec(url) ?? [];
    const account = headers.authorization?.replace("Bearer ", "") ?? "";
    const verb = method === "PUT" ? "update" : "get";
    if (!this.#allows({ account, verb, group, resource, name })) {
      this.refused.push(`${account}: ${method} ${url}`);
      return [403, { message: "forbidden" }];
    }
    if (resource === "nodes") {
      const labels = { "topology.kubernetes.io/zone": `zone-${Number(name.at(-1)) % 3}` };
      return [200, { metadata: { labels } }];
    }
    const object = this.objects.find(
      ({ kind, metadata }) =>
        `${kind.toLowerCase()}s` === resource &&
        metadata?.name === name &&
        metadata.namespace === namespace,
    );
    if (object === undefined) return [404, { message: "not found" }];
    if (verb === "get") return [200, object];
    const secret: Secret = JSON.parse(body);
    const isLatest = secret.metadata?.resourceVersion === object.metadata?.resourceVersion;
    return isLatest ? [200, this.#store(secret)] : [409, { message: "the object was modified" }];
  }

  #store(secret: Secret): KubernetesObject {
    const metadata = { ...secret.metadata, resourceVersion: `${++this.#version}` };
    const stored = { ...secret, apiVersion: "v1", kind: "Secret", metadata };
    const at = this.objects.findIndex(
      (one) => one.kind === "Secret" && one.metadata?.name === metadata.name,
    );
    this.objects[at < 0 ? this.objects.length : at] = stored;
    this.onSecret(metadata.name ?? "");
    return stored;
  }

  #allows({ account, verb, group, resource, name }: Request): boolean {
    const bindings = this.objects.filter(({ kind }) => kind.endsWith("RoleBinding"));
    return (bindings as RoleBinding[])
      .filter(({ subjects = [] }) => subjects.some((subject) => subject.name === account))
      .flatMap(
        ({ roleRef }) => objectOf<Role>(this.objects, roleRef.kind, roleRef.name).rules ?? [],
      )
      .some(
        ({ verbs, apiGroups = [], resources = [], resourceNames = [name] }) =>
          verbs.includes(verb) &&
          apiGroups.includes(group) &&
          resources.includes(resource) &&
          resourceNames.includes(name),
      );
  }
}

// The APIs of proto/ as generated clients depend on them: fields with their numbers and types,
// values of enums, and methods.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";

/** The lines of all files below `home`/proto. */
export function linesOfProto(home: string): string[] {
  const folder = join(home, "proto");
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) => join(folder, target);
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
  root.loadSync(
    files.filter((file) => file.endsWith(".proto")),
    { keepCase: true },
  );
  root.resolveAll();
  return linesOf(root);
}

function linesOf(outer: protobuf.NamespaceBase): string[] {
  return outer.nestedArray.flatMap((one) => {
    const name = one.fullName.slice(1);
    if (one instanceof protobuf.Enum) {
      return Object.entries(one.values).map(([label, number]) => `${name}.${label} = ${number}`);
    }
    if (one instanceof protobuf.Service)
      return one.methodsArray.map((rpc) => lineOfMethod(name, rpc));
    if (!(one instanceof protobuf.Namespace)) return [];
    if (!(one instanceof protobuf.Type)) return linesOf(one);
    return [name, ...one.fieldsArray.map((field) => lineOfField(name, field)), ...linesOf(one)];
  });
}

function lineOfMethod(service: string, rpc: protobuf.Method): string {
  const [inPrefix, outPrefix] = [rpc.requestStream, rpc.responseStream].map((it) =>
    it ? "stream " : "",
  );
  const { resolvedRequestType: request, resolvedResponseType: response } = rpc;
  const types = `(${inPrefix}${request?.fullName}) returns (${outPrefix}${response?.fullName})`;
  return `rpc ${service}/${rpc.name} ${types}`;
}

function lineOfField(message: string, field: protobuf.Field): string {
  const type = field.resolvedType?.fullName.slice(1) ?? field.type;
  const key = field instanceof protobuf.MapField ? `map by ${field.keyType} of ` : "";
  const presence = field.options?.["proto3_optional"] === true ? "optional " : "";
  const oneof = field.partOf && presence === "" ? `, one of ${field.partOf.name}` : "";
  const label = field.repeated ? "repeated " : presence;
  return `${message}.${field.name} = ${field.id}, ${label}${key}${type}${oneof}`;
}

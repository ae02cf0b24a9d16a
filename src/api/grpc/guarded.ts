// Wraps gRPC handlers with authentication and authorization. A handler runs only after its caller
// has been identified.

import type { PeerCertificate } from "node:tls";
import type {
  Metadata,
  ServiceDefinition,
  sendUnaryData,
  UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { assert } from "../../base/assert.js";
import type { AllowedNamespaces } from "../../model/access.js";
import type { NodeCertificateIdentity } from "../../model/certificate-identity.js";
import { sessionOf } from "../../platform/grpc-session.js";
import { type AccessGuard, anonymous, type Caller, type Credentials } from "../admission/guard.js";
import {
  certificateOf,
  credentialsFrom,
  nameOnCertificate,
} from "../admission/presented-credentials.js";
import { type AccessRule, accessRuleOf } from "./access-rules.js";
import { asCacheError, errorStatus } from "./error-status.js";
import { MalformedRequest } from "./malformed-request.js";

/** The members common to all server calls. */
type AnyCall = {
  readonly metadata: Metadata;
  readonly request?: unknown;
  /** Only a call over plain HTTP has this, in place of `getAuthContext`. */
  readonly socket?: unknown;
  getPeer(): string;
  getAuthContext(): { readonly sslPeerCertificate?: PeerCertificate };
  emit(event: "error", error: unknown): boolean;
};

/** A property, since an entry in a WeakMap for each call slows down every garbage collection. */
const callerKey = Symbol("caller");
type WithCaller = { [callerKey]?: Caller };

/** The accepted caller of a call that passed {@link guardHandlers}. */
export function callerOf(call: object): Caller {
  const caller = (call as WithCaller)[callerKey];
  assert(caller !== undefined, "a call reached its handler without an access check");
  return caller;
}

/** The node identified by a caller's certificate; undefined without a node certificate. */
export function certifiedNodeOf({ credential }: Caller): NodeCertificateIdentity | undefined {
  return credential?.kind === "certificate" && credential.subject.kind === "node"
    ? credential.subject
    : undefined;
}

/**
 * Authorizes the caller of a raw socket stream according to its method's rule.
 * @throws {CacheError} UNAUTHENTICATED or PERMISSION_DENIED when it may not open the stream
 */
export function authorizeStream(
  guard: AccessGuard,
  path: string,
  credentials: () => Credentials,
): Caller {
  const rule = accessRuleOf(path);
  assert(rule !== undefined, () => `no access rule for method ${path}`);
  return authorizeCall(guard, rule, credentials, undefined);
}

/** Wraps a service's handlers with access checks. Every method must have a rule. */
export function guardHandlers(
  guard: AccessGuard,
  definition: ServiceDefinition<UntypedServiceImplementation>,
  handlers: UntypedServiceImplementation,
): UntypedServiceImplementation {
  const entries = Object.entries(definition).flatMap(([name, method]) => {
    const { path, originalName = name, responseStream } = method;
    const rule = accessRuleOf(path);
    assert(rule !== undefined, () => `no access rule for method ${path}`);
    const handler = handlers[name] ?? handlers[originalName];
    if (handler === undefined) return [];
    const bound = (handler as CallableFunction).bind(handlers) as typeof handler;
    return [[name, guardHandler(guard, rule, bound, responseStream)] as const];
  });
  return Object.fromEntries(entries);
}

function guardHandler(
  guard: AccessGuard,
  rule: AccessRule,
  handler: UntypedServiceImplementation[string],
  isStream: boolean,
): UntypedServiceImplementation[string] {
  type Handler = (call: unknown, send?: sendUnaryData<unknown>) => void;
  const handle = handler as Handler;
  const guardedHandler: Handler = (call, send) => {
    let response = send;
    try {
      const { request } = call as AnyCall;
      const caller = authorizeCall(guard, rule, () => credentialsOf(call as AnyCall), request);
      (call as WithCaller)[callerKey] = caller;
      // The first wrapper runs last, so it sees only the visible namespaces.
      const { markUnwritable } = rule;
      response = filterResponse(
        response,
        markUnwritable,
        markUnwritable && guard.view(caller, "invalidate"),
      );
      response = filterResponse(response, rule.filter, rule.filter && guard.view(caller, "see"));
      response = filterResponse(
        response,
        rule.filterItems,
        rule.filterItems && guard.view(caller, "read"),
      );
    } catch (error) {
      const refusal = errorStatus(asCacheError(error));
      if (isStream || send === undefined) (call as AnyCall).emit("error", refusal);
      else send(refusal);
      return;
    }
    handle(call, response);
  };
  return guardedHandler as UntypedServiceImplementation[string];
}

function authorizeCall(
  guard: AccessGuard,
  rule: AccessRule,
  credentials: () => Credentials,
  request: unknown,
): Caller {
  if (rule.action === "none" || guard.isOpen) return anonymous;
  const caller = guard.authenticate(credentials(), true);
  // The handler rejects requests that cannot be decoded.
  if (rule.requirement === "each part" || request instanceof MalformedRequest) return caller;
  const {
    action,
    namespace,
    others = [],
  } = rule.requirement?.((request ?? {}) as never) ?? {
    action: rule.action,
  };
  for (const name of [namespace, ...others]) {
    const refusal = guard.checkAccess(caller, action, name);
    if (refusal !== undefined) throw refusal;
  }
  return caller;
}

/** @param view the namespaces that the caller may see; undefined means all */
function filterResponse(
  send: sendUnaryData<unknown> | undefined,
  filter: ((response: never, view: AllowedNamespaces) => unknown) | undefined,
  view: AllowedNamespaces | undefined,
): sendUnaryData<unknown> | undefined {
  if (send === undefined || filter === undefined || view === undefined) return send;
  return (error, response, ...more) => {
    if (error !== null || !response) {
      send(error, response, ...more);
      return;
    }
    let filtered: unknown;
    try {
      filtered = filter(response as never, view);
    } catch (refusal) {
      send(errorStatus(asCacheError(refusal)));
      return;
    }
    send(null, filtered, ...more);
  };
}

function credentialsOf(call: AnyCall): Credentials {
  const peer = call.getPeer();
  const address = peer.slice(0, peer.lastIndexOf(":"));
  const [header] = call.metadata.get("authorization");
  return credentialsFrom(address, header === undefined ? undefined : String(header), () => {
    const socket = call.socket ?? sessionOf(call)?.socket;
    if (socket !== undefined) return certificateOf(socket);
    // grpc-js reads the certificate each time, and gives it only if the authority signed it.
    return nameOnCertificate(call.getAuthContext().sslPeerCertificate);
  });
}

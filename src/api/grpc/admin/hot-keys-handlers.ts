// AdminService handler that lists hot keys.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import type { cache } from "../../../gen/messages.js";
import type { ClusterHotKeys, HotKeyReports } from "../../../service/admin/hot-key-reports.js";
import { type CallContext, unary } from "../unary.js";
import { asOfMessage } from "./admin-messages.js";

export function hotKeysHandlers(
  context: CallContext,
  { hotKeys, self }: { readonly hotKeys: HotKeyReports; readonly self: string },
): UntypedServiceImplementation {
  return {
    listHotKeys: unary<cache.v1.ListHotKeysRequest, cache.v1.ListHotKeysResponse.$Properties>(
      context,
      ({ busiest }, deadline, reply) => {
        const respond = ({ keys, silent, asOf }: ClusterHotKeys): void => {
          reply.ok({ keys: [...keys], silentNodes: [...silent], asOf: asOfMessage(asOf, self) });
        };
        hotKeys.query(deadline, respond, busiest);
      },
    ),
  };
}

// Admin API fields that are derived from several parts of the control state.
import { expect, it } from "vitest";
import { lossMessages } from "../../../../src/api/grpc/admin/admin-messages.js";
import { operationMessages } from "../../../../src/api/grpc/admin/operation-messages.js";
import {
  type ControlState,
  initialControlState,
} from "../../../../src/core/control/state/control-state.js";
import { cache } from "../../../../src/gen/messages.js";
import { defaultNamespaceConfig } from "../../../../src/model/namespace-config.js";
import { configFromMessage, configToMessage } from "../../../../src/model/namespace-schema.js";

it("dates a loss by its failover while that is in the history", () => {
  const loss = { fromEpoch: 7, clean: false, keptThrough: 0, lostCount: "unknown" };
  const state = {
    namespaces: new Map(),
    losses: [
      { ...loss, shard: 1, toEpoch: 20 },
      { ...loss, shard: 2, toEpoch: 31 },
    ],
    history: [
      { index: 30, time: 5, kind: "fence" },
      { index: 31, time: 6, kind: "failover" },
    ],
  } as unknown as ControlState;
  expect(lossMessages(state)).toMatchObject([
    { shard: 1, time: null },
    { shard: 2, time: 6 },
  ]);
});

it("has a field for every setting of a namespace", () => {
  const { NamespaceConfig } = cache.v1;
  const config = { ...defaultNamespaceConfig, trustedOutageMs: 5000 };
  const bytes = NamespaceConfig.encode(configToMessage(config)).finish();
  expect(configFromMessage(NamespaceConfig.decode(bytes))).toEqual({ ok: true, config });
  // A message from a node that predates the newest settings.
  const older = { ...configToMessage(config), trustedOutage: undefined };
  const decoded = NamespaceConfig.decode(NamespaceConfig.encode(older as never).finish());
  expect(configFromMessage(decoded)).toEqual({ ok: true, config: defaultNamespaceConfig });
});

it.each([
  [true, "NOT_FOUND"],
  [false, "NO_LEADER"],
])("reports an operation as unknown only from leader-confirmed state (%s)", (confirmed, code) => {
  const [request, asOf] = [
    { ids: [1], ended: false },
    { confirmed, leaderlessMs: 0 },
  ];
  const list = () => operationMessages(request, initialControlState, new Map(), asOf);
  expect(list).toThrow(expect.objectContaining({ code }));
});

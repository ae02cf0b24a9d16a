// The request identities of the client for `fetch`.
import { expect, it } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { connect } from "../../../src/sdk/fetch.js";
import { eventually } from "../../eventually.js";

it("acknowledges finished writes while later ones are in flight", async () => {
  const sent: { readonly request: cache.v1.SetRequest; readonly respond: () => void }[] = [];
  const headers = { "content-type": "application/proto" };
  const fetch: typeof globalThis.fetch = (_, init) =>
    new Promise((resolve) => {
      const request = cache.v1.SetRequest.decode(init?.body as Uint8Array);
      sent.push({ request, respond: () => resolve(new Response(new Uint8Array(), { headers })) });
    });
  const items = connect({ endpoints: ["http://cache.invalid"], fetch }).namespace("default");
  const writes = [items.set("a", "1"), items.set("b", "2"), items.set("c", "3")];
  await eventually(() => expect(sent).toHaveLength(3));
  sent[0]?.respond();
  sent[2]?.respond();
  await Promise.all([writes[0], writes[2]]);
  writes.push(items.set("d", "4"));
  await eventually(() => expect(sent).toHaveLength(4));
  for (const { respond } of sent) respond();
  await Promise.all(writes);
  expect(sent[3]?.request.ackedUpTo).toBe(sent[0]?.request.requestSeq);
});

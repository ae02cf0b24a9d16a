// Advertised addresses that a client cannot use, or is configured to ignore.
import { describeCalls, useClusters } from "./advertised-calls.js";

useClusters();
describeCalls({
  "refuse connections": { advertised: () => "refuse", endpoints: 1 },
  "drop packets": { advertised: () => "drop", endpoints: 1 },
  "drop packets, and each node has a mapped port": { advertised: () => "drop", endpoints: 3 },
  "work, but endpointsOnly is set": { advertised: (own) => own, endpoints: 1, endpointsOnly: true },
});

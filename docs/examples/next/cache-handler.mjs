// Pages and data of all instances in one place. HOLDFAST_ENDPOINTS names the cluster.
import { connect } from "holdfast";
import { createCacheHandler } from "holdfast/next";

export default createCacheHandler(() => connect({ lazy: true }));

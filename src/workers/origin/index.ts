// The public API of `holdfast/origin`, which runs an origin worker inside an application.

export type { WorkerOptions } from "../../sdk/worker-options.js";
export type { ImportOptions } from "../importer/index.js";
export type { OriginInspection } from "./inspector.js";
export type { OriginOptions, ServiceOptions, TableOptions } from "./origin-options.js";
export {
  type OriginReports,
  type OriginState,
  type OriginStatus,
  OriginWorker,
} from "./origin-worker.js";

// The importer's exports for `cachectl import` and `holdfast origin`.

export { clusterOf } from "./cluster-side.js";
export { durabilityWarning } from "./durability.js";
export type { ImportStatus, Overrides } from "./import-state-store.js";
export { Importer, type ImportOptions } from "./importer.js";
export type { DatabaseReport } from "./key-loader.js";
export {
  changeImportPhase,
  finishImport,
  type ImportView,
  listImports,
  notCutOverError,
  resumeCopy,
} from "./operations.js";
export { importFile, importServer } from "./single-import.js";
export { slotWarning } from "./slot-warning.js";
export { sourceAddressOf } from "./source-address.js";
export { evictionHint, evictionWarnings } from "./source-eviction.js";

// The importer's exports for `cachectl import` and `holdfast origin`.

export { clusterOf } from "./cluster-side.js";
export { durabilityWarning } from "./durability.js";
export type { ImportStatus } from "./import-state-store.js";
export { Importer, type ImportOptions } from "./importer.js";
export { changeImportPhase, finishImport, type ImportView, listImports } from "./operations.js";
export { type DatabaseReport, importFile, importServer } from "./single-import.js";
export { sourceAddressOf } from "./source-address.js";

// The importer's exports for `cachectl import` and `holdfast origin`.

export type { ImportStatus } from "./board.js";
export { clusterOf } from "./cluster-side.js";
export { durabilityWarning } from "./durability.js";
export { Importer, type ImportOptions } from "./importer.js";
export { changeImportPhase, finishImport, type ImportView, importsOf } from "./operations.js";
export { type DatabaseReport, importFile, importServer } from "./single-import.js";
export { sourceAddressOf } from "./source-address.js";

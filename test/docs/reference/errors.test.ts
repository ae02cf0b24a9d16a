// Generates the table of docs/reference/errors.md from src/model/cache-error.ts.
import { status } from "@grpc/grpc-js";
import { it } from "vitest";
import { errorTable } from "../../../src/model/cache-error.js";
import { code, expectSection, table } from "../generated.js";

it("lists every error code", () => {
  const rows = Object.entries(errorTable).map(([name, row]) => [
    code(name),
    row.retryable ? `${row.outcome}, retryable` : row.outcome,
    String(status[row.grpcStatus]),
    code(row.redisPrefix),
    row.meaning,
  ]);
  const headers = ["Code", "Outcome", "gRPC status", "Redis prefix", "Meaning"];
  expectSection("docs/reference/errors.md", "errors", table(headers, rows));
});

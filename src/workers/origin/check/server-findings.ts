// Checks the PostgreSQL server settings and role privileges that logical replication requires.

import type { Database } from "../../postgres/database.js";
import { type OriginFinding, quoted } from "./finding.js";

export type ServerSettings = {
  readonly version: number;
  readonly role: string;
  readonly is_replica: boolean;
  readonly has_feedback: boolean;
  readonly wal_level: string;
  readonly may_replicate: boolean;
  readonly slots_max: number;
  readonly slots_left: number;
  readonly slot_limit: number;
  /** Whether any replication client may be chosen as a synchronous standby. */
  readonly has_any_standby: boolean;
  /** Which provider manages the database, if any. */
  readonly managed: "rds" | "cloudsql" | "azure" | null;
};

export const versionMin = 130_000;
const replicaVersionMin = 160_000;

/** Parameters that enable logical decoding where it cannot be enabled through SQL. */
const managedSettings = {
  rds: "set rds.logical_replication = 1 in the parameter group, then reboot",
  cloudsql: "set the flag cloudsql.logical_decoding = on, which restarts the instance",
  azure: "set the server parameter wal_level = logical, then restart",
} as const;

const restartHint = "-- then restart the server";

/** Reported by both the check and the worker. */
export const wildcardFinding = {
  problem:
    "synchronous_standby_names contains *, so a commit may briefly treat a " +
    "worker as a synchronous standby",
  cure: "-- name the synchronous standbys: SELECT application_name FROM pg_stat_replication",
} as const;

/** Lists unmet server requirements, each with the SQL or provider setting that fixes it. */
export function serverFindings(server: ServerSettings): OriginFinding[] {
  const findings: OriginFinding[] = [];
  const addFinding = (problem: string, fix: string, isRequired = true): void => {
    findings.push({ problem, cure: fix, isRequired });
  };
  const { managed } = server;
  if (server.version < versionMin)
    addFinding("PostgreSQL is older than 13", "-- upgrade the server");
  if (server.is_replica && server.version < replicaVersionMin) {
    const problem = "the database is a replica, and following one requires PostgreSQL 16 or later";
    addFinding(problem, "-- connect to the primary database instead");
  } else if (server.is_replica && !server.has_feedback) {
    const problem = "hot_standby_feedback is off, so a VACUUM on the primary can destroy the slot";
    addFinding(problem, "ALTER SYSTEM SET hot_standby_feedback = on; SELECT pg_reload_conf();");
  }
  if (server.wal_level !== "logical") {
    const fix =
      managed === null
        ? `ALTER SYSTEM SET wal_level = 'logical'; ${restartHint}`
        : `-- ${managedSettings[managed]}`;
    addFinding(`wal_level is ${server.wal_level}, not logical`, fix);
  }
  if (!server.may_replicate) {
    const role = quoted(server.role);
    const grant = managed === "rds" ? `GRANT rds_replication TO ${role};` : undefined;
    addFinding(
      `role ${server.role} lacks the REPLICATION privilege`,
      grant ?? `ALTER ROLE ${role} REPLICATION;`,
    );
  }
  if (server.slots_left < 2) {
    const fix =
      managed === null
        ? `ALTER SYSTEM SET max_replication_slots = ${server.slots_max + 10}; ${restartHint}`
        : "-- raise max_replication_slots in the instance's parameters";
    addFinding(
      `only ${server.slots_left} replication slots are free; a worker needs 2 to start`,
      fix,
    );
  }
  if (server.slot_limit < 0) {
    const fix =
      managed === null
        ? "ALTER SYSTEM SET max_slot_wal_keep_size = '10GB'; SELECT pg_reload_conf();"
        : "-- set max_slot_wal_keep_size in the instance's parameters, for example to 10 GB";
    const problem =
      "max_slot_wal_keep_size is unlimited, so a slot could fill the disk; workers therefore";
    addFinding(`${problem} use temporary slots, and each start flushes the namespaces`, fix, false);
  }
  if (server.has_any_standby) {
    addFinding(wildcardFinding.problem, wildcardFinding.cure, false);
  }
  return findings;
}

export async function readServerSettings(database: Database): Promise<ServerSettings> {
  const [server] = await database.rows<ServerSettings>(`
    SELECT current_setting('server_version_num')::int AS version,
      current_user AS role,
      pg_is_in_recovery() AS is_replica,
      current_setting('hot_standby_feedback')::boolean AS has_feedback,
      current_setting('wal_level') AS wal_level,
      EXISTS (SELECT FROM pg_roles WHERE (rolname = current_user AND (rolsuper OR rolreplication))
        OR (rolname = 'rds_replication' AND pg_has_role(oid, 'MEMBER'))) AS may_replicate,
      current_setting('max_replication_slots')::int AS slots_max,
      current_setting('max_replication_slots')::int
        - (SELECT count(*) FROM pg_replication_slots)::int AS slots_left,
      COALESCE((SELECT setting::int FROM pg_settings WHERE name = 'max_slot_wal_keep_size'), -1)
        AS slot_limit,
      current_setting('synchronous_standby_names') ~ '(^|[\\s,("])\\*($|[\\s,)"])'
        AS has_any_standby,
      (SELECT CASE rolname WHEN 'rds_superuser' THEN 'rds'
          WHEN 'cloudsqlsuperuser' THEN 'cloudsql' ELSE 'azure' END
        FROM pg_roles WHERE rolname IN ('rds_superuser', 'cloudsqlsuperuser', 'azure_pg_admin')
        LIMIT 1) AS managed`);
  if (server === undefined) throw new Error("the server settings query returned no rows");
  return server;
}

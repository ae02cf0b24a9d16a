// Programs that let docs/production.md treat directories as servers. `ssh` and `scp` move the paths
// under /etc and /var into the server's directory, and `systemctl` runs the unit that was installed
// there. Users, owners and systemd's sandbox are not reproduced.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { programs } from "../built-programs.js";

const relocate = `sed -E "s# /(etc|var)/# $SERVER/\\\\1/#g"`;

const scripts: Readonly<Record<string, string>> = {
  // The default timeouts are too short for a busy test machine.
  cachectl: `exec "${process.execPath}" "${programs.cachectl}" --timeout 60s "$@"`,
  holdfast: `[ "$1" != --config ] || set -- "$@" --lease-ms 3000
    exec "${process.execPath}" "${programs.node}" "$@"`,
  npm: `[ "$*" = "root --global" ] && echo "$HOME/node_modules"`,
  ssh: `export SERVER="$HOME/servers/\${1#root@}"
    shift
    mkdir -p "$SERVER/etc/systemd/system"
    cd "$SERVER"
    exec sh -c "$(echo "$*" | ${relocate})"`,
  scp: `for target; do :; done
    SERVER="$HOME/servers/$(echo "$target" | sed 's/^root@//; s/:.*//')"
    while [ $# -gt 1 ]; do
      sed "s# /etc/# $SERVER/etc/#" "$1" > "$SERVER\${target#*:}$(basename "$1")"
      shift
    done`,
  "systemd-sysusers": `grep -q '^u holdfast '`,
  chown: `[ -d "$3" ]`,
  systemctl: `case "$*" in
    "enable --now "*)
      [ ! -e "$SERVER/$3.pid" ] || exit 0
      start=$(sed -n 's/^ExecStart=//p' "$SERVER/etc/systemd/system/$3.service" | ${relocate})
      [ -n "$start" ]
      until $start & echo $! > "$SERVER/$3.pid"; wait $!; do
        sleep 2
      done >> "$HOME/journal" 2>&1 & ;;
    "kill --signal KILL "*)
      # On a busy machine, the drill may need more than the page's ten seconds to start.
      until grep -q "inject your faults" "$HOME/journal"; do sleep 1; done
      kill -9 "$(cat "$SERVER/$4.pid")" ;;
    *) exit 1 ;;
    esac`,
};

/** Writes them to `bin` in the home directory, and returns that directory for the PATH. */
export function installStandIns(home: string): string {
  const bin = join(home, "bin");
  mkdirSync(bin);
  for (const [name, script] of Object.entries(scripts)) {
    writeFileSync(join(bin, name), `#!/bin/sh\nset -eu\n${script}\n`, { mode: 0o755 });
  }
  return bin;
}

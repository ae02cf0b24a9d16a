#!/bin/sh
# The image's entry point. Its default command, `standalone [FLAGS]`, runs one node with the settings
# of standalone.json, which the flags override. Any other command goes to `holdfast` unchanged.
[ "${1-}" = standalone ] || exec holdfast "$@"
trap 'exit 0' TERM INT HUP
shift
set -- --config "${0%/*}/standalone.json" "$@"

# The shell stays PID 1, because Node.js would lose a signal there until it runs its first script.
serve() {
  holdfast "$@" &
  trap 'trap "" TERM INT HUP; kill $!; wait $!; exit $?' TERM INT HUP
  wait $!
  exit
}

for flag; do
  case $flag in
    --tls-cert | --tls-cert=* | --insecure | --help) serve "$@" ;;
  esac
done
[ "${HOLDFAST_INSECURE-}" != true ] || serve --insecure "$@"

cat >&2 <<'TEXT'
holdfast: not started, because without TLS anyone who can reach the node has full access.
To accept that, for development or CI:

  docker run --stop-timeout 35 -e HOLDFAST_INSECURE=true -p 127.0.0.1:7401:7401 -p 127.0.0.1:6379:6379 -p 127.0.0.1:7501:7501 holdfast

For TLS, use the command `standalone --tls-cert FILE --tls-key FILE --tls-ca FILE`, with a certificate
for node n1. The command `--help` lists all flags.
TEXT
exit 2

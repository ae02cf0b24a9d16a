#!/bin/sh
# Waits until all pods of a StatefulSet run its newest revision and are ready. `kubectl rollout
# status` rejects the OnDelete strategy, and `kubectl wait` cannot compare several fields at once.
set -eu

case ${2:-} in
  '' | *[!0-9]*)
    echo "usage: $0 STATEFULSET TIMEOUT_SECONDS [kubectl options]" >&2
    exit 2
    ;;
esac
name=$1
deadline=$(($(date +%s) + $2))
shift 2

# Kubernetes omits fields that are zero.
fields='{{.metadata.generation}} {{or .status.observedGeneration 0}} {{.spec.replicas}}'
fields="$fields {{or .status.replicas 0}} {{or .status.updatedReplicas 0}} {{or .status.readyReplicas 0}}"

shown=
while :; do
  if status=$(kubectl --request-timeout=10s "$@" get statefulset "$name" -o "go-template=$fields"); then
    read -r generation observed desired pods updated ready <<END
$status
END
    if [ "$observed" = "$generation" ]; then
      line="$name: $updated of $desired pods updated, $ready of $pods ready"
      [ "$line" = "$shown" ] || echo "$line"
      shown=$line
      [ "$pods $updated $ready" != "$desired $desired $desired" ] || exit 0
    fi
  elif [ -z "$shown" ]; then
    # Probably a wrong name or missing permission. Later errors are retried.
    exit 1
  fi
  if [ "$(date +%s)" -ge "$deadline" ]; then
    echo "timed out; see the log of deployment/$name-controller" >&2
    exit 1
  fi
  sleep 1
done

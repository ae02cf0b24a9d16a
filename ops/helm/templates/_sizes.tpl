{{/* The installed StatefulSet as JSON; empty on installation and with `helm template`. */}}
{{- define "holdfast.installed" -}}
{{- lookup "apps/v1" "StatefulSet" .Release.Namespace (include "holdfast.name" .) | toJson -}}
{{- end -}}

{{/* Stops the upgrade of a release that this chart would damage; takes the object that shows it. */}}
{{- define "holdfast.refuseUpgrade" -}}
{{- fail (printf "%s is from an unsupported chart: upgrade through the 1.0.0-rc.3 chart" .) -}}
{{- end -}}

{{/* The `replicas` value as text; empty if it is null. */}}
{{- define "holdfast.configuredReplicas" -}}
{{- if not (kindIs "invalid" .Values.replicas) }}{{ int .Values.replicas }}{{ end -}}
{{- end -}}

{{/* The pod count. An upgrade that leaves `replicas` unchanged keeps what `kubectl scale` set. */}}
{{- define "holdfast.replicas" -}}
{{- $configured := include "holdfast.configuredReplicas" . -}}
{{- $count := $configured | default "3" -}}
{{- with include "holdfast.installed" . | fromJson -}}
  {{- $previous := dig "annotations" "holdfast/configured-replicas" nil .metadata -}}
  {{- if kindIs "invalid" $previous }}{{ include "holdfast.refuseUpgrade" "the StatefulSet" }}{{ end -}}
  {{- if has $configured (list "" $previous) }}{{ $count = int .spec.replicas }}{{ end -}}
{{- end -}}
{{- $count -}}
{{- end -}}

{{/* A checkpoint with 25% to spare, journals of four times the items, and 2 GiB for the rest. */}}
{{- define "holdfast.neededStorage" -}}
{{- max 4 (add 2 (div (add (mul (int .Values.memoryMb) 21) 4095) 4096)) }}Gi
{{- end -}}

{{/* The volume size. Kubernetes rejects a change, so the default is the installed size. */}}
{{- define "holdfast.storage" -}}
{{- $size := include "holdfast.neededStorage" . -}}
{{- with include "holdfast.installed" . | fromJson -}}
  {{- $size = (first .spec.volumeClaimTemplates).spec.resources.requests.storage -}}
{{- end -}}
{{- .Values.storage | default $size -}}
{{- end -}}

{{/* Non-empty if a checkpoint of full memory exceeds the volume. */}}
{{- define "holdfast.lacksStorage" -}}
{{- $size := include "holdfast.storage" . -}}
{{- $mebibytes := dict "Mi" 1 "Gi" 1024 "Ti" 1048576 "M" 0.953 "G" 953 "T" 953674 -}}
{{- with get $mebibytes (regexFind "[A-Za-z]+$" $size) -}}
  {{- if le (mulf . (regexFind "^[0-9.]+" $size)) (float64 $.Values.memoryMb) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/* 5 s to hand over primaries, and 20 s per GiB to write the checkpoint to a slow disk. */}}
{{- define "holdfast.stopSeconds" -}}
{{- .Values.stopSeconds | default (add 5 (div (mul (int .Values.memoryMb) 20) 1024) | max 25 | min 3600) -}}
{{- end -}}

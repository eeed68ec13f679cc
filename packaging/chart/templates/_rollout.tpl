{{/*
Fails if the rollout would stop a ready pod while another member is down, or if
scaling down would leave no majority. Takes a list: the root context, the update
strategy, and the checksum of the new pod.

The StatefulSet controller replaces pods from the highest ordinal down. With
podManagementPolicy Parallel it waits only for the pods that it has passed, so
it ignores an unready pod with a lower ordinal, and a pod that is scaled away.
*/}}
{{- define "kvstore.checkRollout" -}}
{{- $root := first . -}}
{{- $isRolling := eq (index . 1) "RollingUpdate" -}}
{{- $checksum := last . -}}
{{- $name := include "kvstore.name" $root -}}
{{- $namespace := $root.Release.Namespace -}}
{{- $members := lookup "v1" "ConfigMap" $namespace (printf "%s-members" $name) | dig "data" "members" "" -}}
{{- $replicas := int $root.Values.replicas -}}
{{- $count := regexFindAll (printf "(?m)^%s-[0-9]+=" $name) $members -1 | len -}}
{{- $down := list -}}
{{- $remainingDown := 0 -}}
{{- $lastStopped := -1 -}}
{{- range $ordinal := until $count -}}
  {{- $pod := lookup "v1" "Pod" $namespace (printf "%s-%d" $name $ordinal) -}}
  {{- $isReady := false -}}
  {{- range dig "status" "conditions" list $pod -}}
    {{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) -}}
  {{- end -}}
  {{- if or (not $isReady) (dig "metadata" "deletionTimestamp" "" $pod) -}}
    {{- $down = append $down $ordinal -}}
    {{- if lt $ordinal $replicas -}}
      {{- $remainingDown = add1 $remainingDown -}}
    {{- end -}}
  {{- else if and $isRolling (lt $ordinal $replicas) (ne (dig "metadata" "annotations" "checksum/pod" "" $pod) $checksum) -}}
    {{- /* Only a pod in maintenance has arguments, and it is not a member. */ -}}
    {{- if not (first $pod.spec.containers).args -}}
      {{- $lastStopped = $ordinal -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $site := $root.Values.site | default dict -}}
{{- $voters := add $replicas (len ($site.otherVoters | default list)) -}}
{{- /* members.yaml refuses a single replica, and names the recipe for it. */ -}}
{{- if and (dig "votes" true $site) (gt $replicas 1) (lt $replicas $count) (ge (mul 2 $remainingDown) $voters) -}}
  {{- fail (printf "%d of the remaining pods are not ready, so scaling down would leave no majority; retry when they are" $remainingDown) -}}
{{- end -}}
{{- range $down -}}
  {{- if and (ge $lastStopped 0) (or (lt . $lastStopped) (ge . $replicas)) -}}
    {{- fail (printf "%s-%d is not ready, and this upgrade would also stop %s-%d; retry when all pods are ready, or see \"Upgrading\" in docs/start/kubernetes.md" $name . $name $lastStopped) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
`helm upgrade --reuse-values` keeps the defaults of the installed chart, so a newer value may be missing. All templates
allow that: (.Values.a).b is empty if a is missing.
*/}}

{{- define "kontiki.name" -}}
{{ ternary .Release.Name (printf "%s-kontiki" .Release.Name) (contains "kontiki" .Release.Name) | trunc 50 | trimSuffix "-" }}
{{- end }}

{{- define "kontiki.labels" -}}
app.kubernetes.io/name: kontiki
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selectors cannot change, so they use kontiki.labels alone. */}}
{{- define "kontiki.all-labels" -}}
{{- $own := include "kontiki.labels" . | fromYaml }}
{{- range $key, $_ := merge dict (.Values.commonLabels | default dict) (.Values.podLabels | default dict) }}
{{- if hasKey $own $key }}
{{- fail (printf "The chart selects its pods by the label %s. Remove it from commonLabels and podLabels." $key) }}
{{- end }}
{{- end }}
{{- merge $own (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{- define "kontiki.service-account" -}}
{{- with .Values.serviceAccount }}
{{- if .name }}{{ .name }}{{ else if .create }}{{ include "kontiki.name" $ }}{{ end }}
{{- end }}
{{- end }}

{{/* A value that may lack its quotes. `toString` would print a large number with an exponent. */}}
{{- define "kontiki.text" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{- define "kontiki.domain" -}}
{{ include "kontiki.name" . }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The part of a pod that brokers and jobs share. It ends with the volumes. Service links would be variables that begin with KONTIKI_. */}}
{{- define "kontiki.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  {{- $user := .Values.userId | default 10001 | include "kontiki.text" }}
  {{- if ne $user "auto" }}
  runAsUser: {{ $user }}
  runAsGroup: {{ $user }}
  fsGroup: {{ $user }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- $secrets := list }}
{{- range .Values.image.pullSecrets }}
{{- $secrets = append $secrets (ternary (dict "name" .) . (kindIs "string" .)) }}
{{- end }}
imagePullSecrets: {{ toJson $secrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
volumes:
  - name: settings
    configMap: {name: {{ include "kontiki.name" . }}}
  {{- with .Values.secretName }}
  - name: secret
    secret: {secretName: {{ quote . }}, defaultMode: 0440}
  {{- end }}
  {{- range .Values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The part of a container that they share. It ends with the list of mounts. */}}
{{- define "kontiki.container" -}}
{{- $image := printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion | include "kontiki.text") }}
{{- if regexMatch ":[^/@]*:[^/]*$" $image }}
{{- fail (printf "The image %s has two tags. Give only its name as image.repository, and the rest as image.tag." $image) }}
{{- end -}}
image: {{ quote $image }}
imagePullPolicy: {{ quote .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: settings, mountPath: /etc/kontiki}
  {{- if .Values.secretName }}
  - {name: secret, mountPath: /etc/kontiki-secret}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* A namespace with a ResourceQuota refuses a pod that lacks any of these four. */}}
{{- define "kontiki.job-resources" -}}
{{- $defaults := dict "requests" (dict "cpu" "100m" "memory" "128Mi") "limits" (dict "cpu" "1" "memory" "1Gi") }}
{{- mergeOverwrite $defaults (.Values.jobResources | default dict) | toJson }}
{{- end }}

{{/* The broker's settings as JSON. `--set settings.num.partitions=3` makes nested maps, whose keys are joined again. */}}
{{- define "kontiki.settings" -}}
{{- $flat := dict }}
{{- include "kontiki.flatten" (dict "into" $flat "prefix" "" "map" .Values.settings) }}
{{- toJson $flat }}
{{- end }}

{{- define "kontiki.flatten" -}}
{{- range $key, $value := .map }}
{{- $name := print $.prefix $key }}
{{- if kindIs "map" $value }}
{{- include "kontiki.flatten" (dict "into" $.into "prefix" (print $name ".") "map" $value) }}
{{- else if and (hasKey $.into $name) (ne (toJson (get $.into $name)) (toJson $value)) }}
{{- fail (printf "The setting %s has two values: one under that key, and one in nested maps. Change the first with --set 'settings.%s=VALUE', and remove the second." $name (replace "." "\\." $name)) }}
{{- else if not (kindIs "invalid" $value) }}
{{- $_ := set $.into $name $value }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Kubernetes replaces the pod with the highest number first, even while another pod is not ready. So an upgrade needs all
other pods ready, unless no pod is.
*/}}
{{- define "kontiki.check-pods" -}}
{{- $name := include "kontiki.name" . }}
{{- $before := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int }}
{{- $last := sub (min $before (int .Values.replicas)) 1 }}
{{- $serves := false }}
{{- $unready := list }}
{{- range $number := until $before }}
{{- $pod := printf "%s-%d" $name $number }}
{{- $ready := false }}
{{- range dig "status" "conditions" list (lookup "v1" "Pod" $.Release.Namespace $pod) }}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $ready = true }}{{ end }}
{{- end }}
{{- if $ready }}{{ $serves = true }}{{ else if lt $number $last }}{{ $unready = append $unready $pod }}{{ end }}
{{- end }}
{{- if and $serves $unready (ne (int .Values.uncheckedRevision) .Release.Revision) }}
{{- fail (printf "Not ready: %s. An upgrade would stop %s-%d as well, and partitions could lose their majority. Wait, or add --set uncheckedRevision=%d to upgrade now." (join ", " $unready) $name $last .Release.Revision) }}
{{- end }}
{{- end }}

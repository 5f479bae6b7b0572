{{- /* An upgrade runs these jobs only if it lowers `replicas`. A rollback always runs them: Helm does not render it again. */}}
{{- $name := include "kontiki.name" . }}
{{- $wanted := int .Values.replicas }}
{{- $before := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) | int }}
{{- /* Only `helm template` gets no list, not even an empty one. Its output is applied without regard to hooks. */}}
{{- if or $before (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}
{{- range $step, $when := dict "empty" "pre" "remove" "post" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $step }}
  labels: {{- include "kontiki.all-labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $when }}-rollback{{ if gt $before $wanted }},{{ $when }}-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    {{- with $.Values.commonLabels }}
    metadata:
      labels: {{ toJson . }}  # not the chart's own labels, by which the Services find brokers
    {{- end }}
    spec:
      {{- include "kontiki.pod" $ | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: {{ $step }}
          {{- include "kontiki.container" $ | nindent 10 }}
          command: [sh, -c, {{ $.Files.Get "scale-down.sh" | toJson }}, scale-down.sh]
          args: [{{ $step }}, "{{ $name }}:9092", "{{ $wanted }}", "{{ $before }}"]
          resources: {{ include "kontiki.job-resources" $ }}
{{- end }}
{{- end }}

{{- if (.Values.backup).schedule }}
{{- $name := include "kontiki.name" . }}
{{- $claim := .Values.backup.claimName | required "backup.schedule needs backup.claimName: an existing PersistentVolumeClaim." }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ trunc 45 $name }}-backup  # Kubernetes allows 52 characters
  labels: {{- include "kontiki.all-labels" . | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        metadata:
          labels: {{ .Values.commonLabels | default dict | toJson }}
        spec:
          {{- include "kontiki.pod" . | nindent 10 }}
            - {name: backups, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "kontiki.container" . | nindent 14 }}
                - {name: backups, mountPath: /backups}
              workingDir: /backups
              command: [sh, -c, {{ .Files.Get "backup.sh" | toJson }}, backup.sh]
              args: ["{{ $name }}:9092", "{{ .Values.backup.keep | default 7 | int }}"]
              resources: {{ include "kontiki.job-resources" . }}
{{- else if (.Values.backup).claimName }}
{{- fail "backup.claimName needs backup.schedule. Without it, the chart makes no backups." }}
{{- end }}

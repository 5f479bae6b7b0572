{{- define "kontiki.name" -}}
{{ ternary .Release.Name (printf "%s-kontiki" .Release.Name) (contains "kontiki" .Release.Name) | trunc 50 | trimSuffix "-" }}
{{- end }}

{{- define "kontiki.labels" -}}
app.kubernetes.io/name: kontiki
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "kontiki.domain" -}}
{{ include "kontiki.name" . }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The part of a pod that brokers and jobs share. Service links would be variables that begin with KONTIKI_. */}}
{{- define "kontiki.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
volumes:
  - name: settings
    configMap: {name: {{ include "kontiki.name" . }}}
  {{- with .Values.secretName }}
  - name: secret
    secret: {secretName: {{ quote . }}, defaultMode: 0440}
  {{- end }}
{{- end }}

{{/* The part of a container that they share. It ends with the list of mounts. */}}
{{- define "kontiki.container" -}}
image: {{ printf "%s:%v" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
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
{{- end }}

{{- if (.Values.networkPolicy).enabled }}
{{- $brokers := dict "matchLabels" (include "kontiki.labels" . | fromYaml) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "kontiki.name" . }}
  labels: {{- include "kontiki.all-labels" . | nindent 4 }}
spec:
  podSelector: {{ toJson $brokers }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9093}]
      from:
        - podSelector: {{ toJson $brokers }}
    - ports: [{port: 9092}, {port: 9094}]
      from:
        - podSelector: {}
        {{- range .Values.networkPolicy.clients }}
        - {{ toJson . }}
        {{- end }}
    {{- if (.Values.external).addresses }}
    - ports: [{port: 9095}]
    {{- end }}
{{- else if (.Values.networkPolicy).clients }}
{{- fail "networkPolicy.clients needs networkPolicy.enabled=true. Without it, every pod reaches the brokers." }}
{{- end }}

{{- /* An idle pod for `kontiki restore` and `kontiki recover`. It lacks the labels by which the Services find brokers. */}}
{{- $claims := (.Values.toolbox).claims }}
{{- if or $claims (.Values.toolbox).enabled }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "kontiki.name" $ }}-toolbox
  labels: {{ $.Values.commonLabels | default dict | toJson }}
spec:
  {{- include "kontiki.pod" $ | nindent 2 }}
    {{- range $number, $claim := $claims }}
    - {name: claim-{{ $number }}, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
    {{- end }}
  {{- with include "kontiki.service-account" $ }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  terminationGracePeriodSeconds: 1
  containers:
    - name: toolbox
      {{- include "kontiki.container" $ | nindent 6 }}
        {{- range $number, $claim := $claims }}
        - {name: claim-{{ $number }}, mountPath: "/mnt/{{ $claim }}"}
        {{- end }}
      env:
        {{- with get (include "kontiki.settings" $ | fromJson) "bucket-endpoint" }}
        - {name: AWS_ENDPOINT_URL_S3, value: {{ quote . }}}
        {{- end }}
        {{- range $.Values.env }}
        - {{ toJson . }}
        {{- end }}
      command: [tail, -f, /dev/null]
      resources: {{ toJson $.Values.resources }}
{{- end }}

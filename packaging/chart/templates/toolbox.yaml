{{- /* An idle pod for `kontiki restore` and `kontiki recover`. It lacks the labels by which the Services find brokers. */}}
{{- with (.Values.toolbox).claims }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "kontiki.name" $ }}-toolbox
  labels: {{ $.Values.commonLabels | default dict | toJson }}
spec:
  {{- include "kontiki.pod" $ | nindent 2 }}
    {{- range $number, $claim := . }}
    - {name: claim-{{ $number }}, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
    {{- end }}
  terminationGracePeriodSeconds: 1
  containers:
    - name: toolbox
      {{- include "kontiki.container" $ | nindent 6 }}
        {{- range $number, $claim := . }}
        - {name: claim-{{ $number }}, mountPath: "/mnt/{{ $claim }}"}
        {{- end }}
      command: [tail, -f, /dev/null]
      resources: {{ toJson $.Values.resources }}
{{- end }}

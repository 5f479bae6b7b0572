{{/* Likely mistakes, for the notes. They are no errors, because an installation can work with each of them. */}}
{{- define "kontiki.warnings" -}}
{{- $unknown := omit .Values "replicas" "seeds" "uncheckedRevision" "image" "storage" "settings" "secretName" "resources"
      "requireSeparateNodes" "requireThreeZones" "affinity" "nodeSelector" "tolerations" "priorityClassName" "external"
      "networkPolicy" "userId" "extraVolumes" "extraVolumeMounts" "jobResources" "backup" "toolbox"
      "monitoring" "serviceAccount" "env" "commonLabels" "podLabels" "podAnnotations" "clusterDomain" "global" | keys }}
{{- range omit .Values.image "repository" "tag" "pullPolicy" "pullSecrets" | keys }}
{{- $unknown = append $unknown (print "image." .) }}
{{- end }}
{{- range omit .Values.storage "size" "className" | keys }}
{{- $unknown = append $unknown (print "storage." .) }}
{{- end }}
{{- with $unknown }}

WARNING: The chart ignores these values: {{ sortAlpha . | join ", " }}. Compare them with its values.yaml.
{{- end }}
{{- if regexMatch "^[0-9]{1,6}$" (include "kontiki.text" .Values.storage.size) }}

WARNING: storage.size asks for {{ .Values.storage.size }} bytes. Add a unit, such as Gi.
{{- end }}
{{- $settings := include "kontiki.settings" . }}
{{- if and (contains "/etc/kontiki-secret/" $settings) (not .Values.secretName) }}

WARNING: The settings name files in /etc/kontiki-secret, but the chart mounts no Secret there. Set secretName.
{{- end }}
{{- if and (.Values.external).addresses (not (get (fromJson $settings) "tls-certificate")) }}

WARNING: The brokers do not encrypt the connections of outside clients. Set settings.tls-certificate and settings.tls-key.
{{- end }}
{{- end }}

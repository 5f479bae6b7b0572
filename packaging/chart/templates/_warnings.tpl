{{/* Likely mistakes, for the notes. They are no errors, because an installation can work with each of them. */}}
{{- define "kontiki.warnings" -}}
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

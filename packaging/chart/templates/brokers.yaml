{{- $name := include "kontiki.name" . }}
{{- $domain := include "kontiki.domain" . }}
{{- $count := int .Values.seeds }}
{{- if lt $count 1 }}
{{- fail "seeds must be a whole number, at least 1" }}
{{- end }}
{{- if and (lt (int .Values.replicas) $count) .Release.IsInstall }}
{{- fail (printf "replicas=%v is below seeds=%d. A new cluster needs all its seeds." .Values.replicas $count) }}
{{- end }}
{{- if lt (int .Values.replicas) 1 }}
{{- fail "replicas must be a whole number, at least 1" }}
{{- end }}
{{- $founded := dig "metadata" "annotations" "kontiki/seeds" $count (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if ne (int $founded) $count }}
{{- fail (printf "The cluster was founded with seeds=%v. That number cannot change." $founded) }}
{{- end }}
{{- include "kontiki.check-pods" . }}
{{- $seeds := list }}
{{- range until $count }}
{{- $seeds = append $seeds (printf "%s-%d.%s:9093" $name . $domain) }}
{{- end }}
{{- $settings := include "kontiki.settings" . | fromJson }}
{{- $asks_clients := and (or $settings.users (get $settings "tls-client-ca")) (ne (get $settings "open-inside" | toString | lower) "true") }}
{{- $guards_peers := or (get $settings "peer-tls-certificate") (eq (get $settings "peer-open" | toString | lower) "true") (contains "KONTIKI_PEER_" (toJson .Values.env)) }}
{{- if and $asks_clients (not $guards_peers) }}
{{- fail "The peer port would let pods in without a login. Set settings.peer-tls-certificate, peer-tls-key and peer-tls-ca. If your network plugin enforces the NetworkPolicy, settings.peer-open=true is enough." }}
{{- end }}
{{- $external := (.Values.external).addresses }}
{{- $has_rack := or (hasKey $settings "rack") (hasKey $settings "broker.rack") }}
{{- range .Values.env }}
{{- if has .name (list "KONTIKI_RACK" "KONTIKI_BROKER_RACK") }}{{ $has_rack = true }}{{ end }}
{{- if has .name (list "POD" "DOMAIN" "SEEDS" "EXTERNAL_ADDRESSES") }}
{{- fail (printf "The chart sets the variable %s itself. Remove it from env." .name) }}
{{- end }}
{{- end }}
{{- $annotations := dict }}
{{- range $key, $value := .Values.podAnnotations }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $annotations $key (include "kontiki.text" $value) }}{{ end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "kontiki.all-labels" . | nindent 4 }}
  annotations:
    kontiki/seeds: {{ quote $count }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-brokers
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "kontiki.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge dict (.Values.podLabels | default dict) (include "kontiki.all-labels" . | fromYaml) | toJson }}
      annotations: {{ merge (dict "kontiki/settings" (include "kontiki.settings" . | sha256sum)) $annotations | toJson }}
    spec:
      {{- include "kontiki.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      {{- with include "kontiki.service-account" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- include "kontiki.placement" . | nindent 6 }}
      containers:
        - name: broker
          {{- include "kontiki.container" . | nindent 10 }}
            - {name: data, mountPath: /var/lib/kontiki}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: DOMAIN, value: {{ quote $domain }}}
            - {name: SEEDS, value: {{ join "," $seeds | quote }}}
            {{- if not $has_rack }}
            # Kubernetes 1.35 and later copy this label from the machine. An empty variable counts as not set.
            - name: KONTIKI_RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            {{- with $external }}
            - {name: EXTERNAL_ADDRESSES, value: {{ join "," . | quote }}}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          command:
            - sh
            - -c
            - |
              number=${POD##*-} role=join
              [ "$number" -ge {{ $count }} ] || role=seeds
              # Seeds with new volumes could found a second cluster. They join if the Service has one.
              if [ "$role" = seeds ] && [ ! -e /var/lib/kontiki/identity ] && (
                [ ! -r /etc/kontiki-secret/client.conf ] || export KONTIKI_CLIENT_CONFIG=/etc/kontiki-secret/client.conf
                kontiki cluster --brokers {{ $name }}:9092 >/dev/null 2>&1
              ); then role=join; fi
              {{- if $external }}
              address=$(echo "$EXTERNAL_ADDRESSES," | cut -d , -f $((number + 1)))
              export KONTIKI_EXTERNAL=0.0.0.0:9095
              export KONTIKI_EXTERNAL_ADVERTISED="${address:?add one for this pod to external.addresses}"
              {{- end }}
              # --rejoin: Kubernetes keeps the volume of a broker that was scaled away, and gives it to the next pod.
              exec kontiki server --config /etc/kontiki/kontiki.yaml --node-id "$number" "--$role" "$SEEDS" --rejoin true \
                --kafka 0.0.0.0:9092 --advertised "$POD.$DOMAIN:9092" --peer "$POD.$DOMAIN:9093" --http 0.0.0.0:9094
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: peer, containerPort: 9093}
            - {name: http, containerPort: 9094}
            {{- if $external }}
            - {name: external, containerPort: 9095}
            {{- end }}
          livenessProbe:
            httpGet: {path: /live, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http}
            timeoutSeconds: 5
            periodSeconds: 5
          resources: {{ toJson .Values.resources }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}

# A receiver for ntfy, to copy into alertmanager.yml. The URL is that of the server, without the topic. Leave out
# http_config if the topic needs no token. A message may have 4,096 bytes. Priority 4 vibrates long, and 2 makes no sound.
# ntfy.sh bans an address that it has to refuse often, so give the receiver a pace in amfast.yml if hundreds of groups may fire.
#
# The payload is one template whose output is read as YAML, and toJson keeps each text a text. It lists ten alerts with 100
# characters each and counts the others, so that an outage of any size stays within the service's limit.
receivers:
  - name: team
    webhook_configs:
      - url: https://ntfy.example.org/
        http_config: {authorization: {credentials_file: ntfy-token}}
        max_alerts: 10
        payload: |
          {{ $text := "" }}
          {{ range .Alerts }}
            {{ $line := print (join " " (.Labels.Remove $.CommonLabels.Names).Values) " " .Annotations.summary }}
            {{ $line = or (trimSpace $line) .Labels.alertname | reReplaceAll `\p{Cc}` " " }}
            {{ if ne .Status $.Status }}{{ $line = print "resolved: " $line }}{{ end }}
            {{ $text = printf "%s%.100s\n" $text $line }}
          {{ end }}
          {{ with .RouteLabels.amfast_omitted }}{{ $text = print $text "and " . " more" }}{{ end }}
          {{ $state := "RESOLVED" }}
          {{ with .Alerts.Firing }}{{ $state = print "FIRING:" (or $.RouteLabels.amfast_firing (len .)) }}{{ end }}
          {{ $title := printf "[%s] %.100s" $state (join " " .CommonLabels.Values | reReplaceAll `\p{Cc}` " ") }}
          {{ if .RouteLabels.amfast_ended_unnotified }}{{ $title = print "[NOT NOTIFIED IN TIME] " $title }}{{ end }}
          {{ if and .Alerts.Firing .RouteLabels.amfast_escalated_after }}{{ $title = print "[ESCALATED] " $title }}{{ end }}
          {{ if .RouteLabels.amfast_fallback_for }}{{ $title = print "[FALLBACK] " $title }}{{ end }}
          {{ $link := print .ExternalURL "/#/alerts?receiver=" (urlquery .Receiver) }}
          topic: alerts
          title: {{ toJson $title }}
          message: {{ toJson $text }}
          click: {{ toJson $link }}
          priority: {{ if eq .Status "firing" }}4{{ else }}2{{ end }}
          tags: [{{ if eq .Status "firing" }}rotating_light{{ else }}white_check_mark{{ end }}]

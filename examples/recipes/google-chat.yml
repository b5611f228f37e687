# A receiver for Google Chat, to copy into alertmanager.yml. Add a webhook under "Apps & integrations" of a space, and
# save its URL as google-chat-url. A message may have 32,000 bytes.
#
# The payload is one template whose output is read as YAML, and toJson keeps each text a text. It lists ten alerts with 100
# characters each and counts the others, so that an outage of any size stays within the service's limit.
receivers:
  - name: team
    webhook_configs:
      - url_file: google-chat-url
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
          text: {{ printf "*%s*\n%s\n<%s|Open in Alertmanager>" (trimSpace $title) (trimSpace $text) $link | toJson }}

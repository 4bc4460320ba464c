# Alert rules for Prometheus: name this file under `rule_files`, and call the job that scrapes the gateways `sealgate`.
groups:
  - name: sealgate
    rules:
      - alert: SealgateSilent
        expr: up{job="sealgate"} == 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer, and sends no alarms. Check the machine and the process web."
      - alert: SealgateNotReady
        expr: sealgate_ready == 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} accepts no mail. Run sealgate status there."
      - alert: SealgateAlarm
        expr: sealgate_alarms{severity="red"} > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.code }} on {{ $labels.instance }}. sealgate status says what to do."
      - alert: SealgateWarning
        expr: sealgate_alarms{severity="amber"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.code }} on {{ $labels.instance }}. sealgate status says what to do."
      - alert: SealgateManyBounces
        expr: >-
          sum by (instance) (increase(sealgate_delivery_attempts_total{outcome="bounced"}[30m]))
          > 10 + 0.1 * sum by (instance) (increase(sealgate_delivery_attempts_total{outcome="delivered"}[30m]))
        labels: { severity: warning }
        annotations:
          summary: "Next servers refuse much mail of {{ $labels.instance }}. The page Mails shows their answers."
      - alert: SealgateSlow
        expr: histogram_quantile(0.5, sum by (instance, le) (rate(sealgate_mail_transit_seconds_bucket[15m]))) > 60
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Most mails stay in {{ $labels.instance }} for more than a minute. Run sealgate queue there."
      - alert: SealgateExpiry
        expr: sealgate_expiry_timestamp_seconds - time() < 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.kind }} ends within a day, or has ended. sealgate certs ending says what to do."

/** Every Prometheus metric. `/metrics` and docs/reference/metrics.md both take their texts from here. Pure. */

export interface Metric<Label extends string = string> {
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** Never an address, subject or user name. */
  readonly labels: readonly Label[];
  /** One line. Values are in backticks. */
  readonly help: string;
}

const counter = (help: string, ...labels: string[]): Metric => ({ type: 'counter', labels, help });
const gauge = <Label extends string>(help: string, ...labels: Label[]): Metric<Label> => ({
  type: 'gauge',
  labels,
  help,
});

const MAIL_METRICS = {
  sealgate_received_mails_total: counter(
    'Accepted messages: `inside` from your own servers and devices, otherwise `outside`',
    'zone',
  ),
  sealgate_refusals_total: counter('Connections, commands and messages rejected during the SMTP session'),
  sealgate_mails_total: counter(
    'Decisions per recipient: `passed`, `held`, `returned` or `deleted`. For incoming mail, `protection` is how it arrived. A quarantined message is counted again on release',
    'direction',
    'protection',
    'outcome',
  ),
  sealgate_monitor_matches_total: counter(
    'Messages that a rule in monitor mode matched, by what it would have done',
    'organisation',
    'effect',
    'rule',
  ),
  sealgate_scanner_up: gauge('Whether a virus scanner responds', 'scanner'),
  sealgate_scans_total: counter(
    'Virus scans since the gateway started: `clean`, `infected`, `unscannable` or `failed`',
    'scanner',
    'result',
  ),
  sealgate_delivery_attempts_total: counter(
    "Delivery attempts, including those for the gateway's own notifications: `delivered`, `deferred` or `bounced`",
    'outcome',
  ),
  sealgate_mail_transit_seconds: {
    type: 'histogram',
    labels: [],
    help: 'Time from the arrival of a message until the next server accepts it',
  },
  sealgate_spool_mails: gauge(
    'Accepted messages that are not yet processed: `waiting`, `held` (quarantined) or `blocked`',
    'state',
  ),
  sealgate_queue_mails: gauge('Queued messages: `fresh` or `deferred`', 'state'),
  sealgate_queue_oldest_seconds: gauge('Age of the oldest deferred message'),
} satisfies Record<string, Metric>;

const GATEWAY_METRICS = {
  sealgate_ready: gauge('Whether the gateway accepts and processes mail'),
  sealgate_process_up: gauge('Whether a process responds', 'process'),
  sealgate_alarms: gauge(
    'Active alerts, including those not yet sent to a channel: `red` (critical) or `amber`',
    'code',
    'severity',
  ),
  sealgate_spool_free_bytes: gauge('Free disk space for the spool'),
  sealgate_log_position: gauge('Position of the newest event in the event log'),
  sealgate_log_writable: gauge('Whether changes can be recorded'),
  sealgate_log_notice: gauge('Whether the event log has a notice for operators'),
  sealgate_outbox_facts: gauge('Events that wait for the event log to become writable'),
  sealgate_backup_last_success_timestamp_seconds: gauge(
    'Start time of the newest backup that passed its restore test, or 0',
  ),
  sealgate_expiry_timestamp_seconds: gauge('Earliest expiry of a certificate, key or CRL', 'kind'),
  sealgate_sign_ins: gauge(
    'Sign-ins to the admin UI since `web` started: `right`, `wrong` or `locked`',
    'outcome',
  ),
  sealgate_sessions: gauge('Open sessions of operators'),
} satisfies Record<string, Metric>;

const CLUSTER_METRICS = {
  sealgate_cluster_condition: gauge(
    'In a cluster, 1 for the condition that `/readyz` reports as `mode`',
    'condition',
  ),
  sealgate_cluster_generation: gauge('Increases with each recovery from a lost majority'),
  sealgate_cluster_member_up: gauge('Whether a member is up', 'member', 'role'),
  sealgate_cluster_member_behind_events: gauge('Number of events by which a member is behind', 'member'),
  sealgate_cluster_member_clock_offset_seconds: gauge(
    "How far a member's clock is ahead of this gateway's",
    'member',
  ),
  sealgate_cluster_offline_changes: gauge('Changes made without a majority that only this gateway has'),
  sealgate_spool_copies: gauge(
    'Messages with a second copy (`mirrored`) or without (`unmirrored`), copies `held` for other gateways, and counts of takeovers and duplicates',
    'state',
  ),
} satisfies Record<string, Metric>;

const WEBMAIL_METRICS = {
  sealgate_webmail_server_up: gauge('Whether a webmail server responds and accepts mail', 'server'),
  sealgate_webmail_free_bytes: gauge('Free disk space of a webmail server', 'server'),
  sealgate_webmail_items: gauge('Messages, drafts and replies on a webmail server', 'server'),
  sealgate_webmail_mails_waiting: gauge('Messages that no webmail server has accepted yet'),
  sealgate_webmail_answers_refused: gauge('Messages from external users that could not be accepted'),
} satisfies Record<string, Metric>;

export const METRICS_BY_TOPIC: Readonly<Record<string, Readonly<Record<string, Metric>>>> = {
  mail: MAIL_METRICS,
  gateway: GATEWAY_METRICS,
  cluster: CLUSTER_METRICS,
  webmail: WEBMAIL_METRICS,
};

export const METRICS = { ...MAIL_METRICS, ...GATEWAY_METRICS, ...CLUSTER_METRICS, ...WEBMAIL_METRICS };

export type MetricName = keyof typeof METRICS;

/** The lines that precede a metric's samples in the text format. */
export const formatMetricHeader = (name: MetricName): string[] => [
  `# HELP ${name} ${METRICS[name].help}`,
  `# TYPE ${name} ${METRICS[name].type}`,
];

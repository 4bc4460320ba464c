/**
 * The kinds of alert: where each is fixed, and how it is sent. The manual lists them in this order.
 *
 * To add an alert, add its texts to `locales/<language>/admin/alerts.json` and a row to `KINDS_BY_TOPIC`.
 */
import type catalogue from '#locales/en/admin/alerts.json';
import { isPackaged } from '#node/platform/runtime/unit.ts';

export type AlertCode = keyof typeof catalogue.alarm;

export interface AlertHandling {
  /** The page of the admin UI on which to fix it, such as `/system/backup`. */
  readonly page: string;
  /** `cluster`: every gateway sees the alert, and only one of them notifies the channels. */
  readonly of: 'gateway' | 'cluster';
  /** Sent immediately, because the condition cannot flap. Other alerts are sent once they have been active for a while. */
  readonly isUrgent?: boolean;
  /** It repeats or supplements another alert, so it is shown but not sent. */
  readonly isEcho?: boolean;
}

export interface AlertKind extends AlertHandling {
  /** The CLI's counterpart of `page`, with its label. May contain placeholders. */
  readonly command: string;
  /** Replaces `command` in these contexts. */
  readonly commandByContext?: Readonly<Record<string, string>>;
}

/** A member does not respond. Most likely it was stopped or is rebooting, so the first command starts it. */
const START_HINT = `Command on {{first}}: ${isPackaged() ? 'systemctl start sealgate' : 'sealgate start'}`;
const START_WITNESS_HINT = 'Command on {{first}}: sealgate witness start';
const REPLACE_HINT =
  'Only if it is permanently lost: sealgate cluster replace {{first}} --reason "machine lost"';
const RECOVER_COMMAND = 'sealgate cluster recover --confirm-dead {{dead}} --reason "machine lost"';
const RECOVER_HINT = `Only if permanently lost and switched off: ${RECOVER_COMMAND}`;

const cliHint = (args: string): string => args && `Command: sealgate ${args}`;
const gatewayAlert = (page: string, args = ''): AlertKind => ({
  page,
  of: 'gateway',
  command: cliHint(args),
});
const clusterAlert = (page: string, args = ''): AlertKind => ({
  page,
  of: 'cluster',
  command: cliHint(args),
});
const urgent = (kind: AlertKind): AlertKind => ({ ...kind, isUrgent: true });
const echo = (kind: AlertKind): AlertKind => ({ ...kind, isEcho: true });
/** For alerts that can also concern the certificate of a cloud mail server. */
const withCloudCommand = (kind: AlertKind): AlertKind => ({
  ...kind,
  commandByContext: { cloud: cliHint('cloud list') },
});

const NO_MAJORITY_ALERT: AlertKind = {
  ...gatewayAlert('/cluster'),
  command: `${START_HINT}. ${RECOVER_HINT}`,
  commandByContext: {
    witness: `${START_WITNESS_HINT}. ${RECOVER_HINT}`,
    etcd: cliHint('cluster'),
    alone: `Only if its etcd data is lost, as after a restore: ${RECOVER_COMMAND}`,
  },
};

export const KINDS_BY_TOPIC = {
  gateway: {
    'process-down': gatewayAlert('/'),
    'process-starting': gatewayAlert('/'),
    'spool-nearly-full': gatewayAlert('/'),
    'gateway-draining': urgent(gatewayAlert('/system/machines', 'system run-level running --reason TEXT')),
    'gateway-stopped': urgent(gatewayAlert('/system/machines', 'system run-level running --reason TEXT')),
    'setting-ignored': gatewayAlert('/'),
    'network-trial': gatewayAlert('/system/network', 'network confirm'),
    'retention-paused': gatewayAlert('/system/machines'),
    'retention-failed': gatewayAlert('/system/machines'),
    'alarm-channel-failing': gatewayAlert('/system/alarms', 'alerts test {{name}}'),
    'syslog-away': gatewayAlert('/system/alarms'),
    'alarms-unknown': gatewayAlert('/'),
  },
  eventLog: {
    'log-unreachable': gatewayAlert('/'),
    'log-not-writable': gatewayAlert('/cluster'),
    'log-damaged': gatewayAlert('/log'),
    'log-notice': gatewayAlert('/cluster'),
    'facts-waiting': gatewayAlert('/cluster'),
    'acts-unrecorded': gatewayAlert('/system/machines'),
    'backup-failed': urgent(gatewayAlert('/system/backup', 'backup run')),
    'backup-test-failed': urgent(gatewayAlert('/system/backup', 'backup run')),
    'backup-old': urgent(gatewayAlert('/system/backup', 'backup')),
  },
  mailFlow: {
    'queue-stuck': gatewayAlert('/mail-flow/queue', 'queue'),
    'mails-held': gatewayAlert('/mails/held', 'quarantine list'),
    'mails-below-floor': gatewayAlert('/mails/held', 'quarantine list'),
    'mails-waiting': gatewayAlert('/mails/held'),
    'mails-damaged': gatewayAlert('/mails/held', 'quarantine list'),
    'route-account-rejected': gatewayAlert('/mail-flow/routes', 'queue retry --all'),
    'route-auth-failed': gatewayAlert('/mail-flow/routes', 'routes test'),
    'route-unknown': gatewayAlert('/mail-flow/routes', 'routes list'),
    'cloud-not-attributed': gatewayAlert('/mail-flow/cloud', 'cloud list'),
    'cloud-not-proven': gatewayAlert('/mail-flow/cloud'),
    'conversations-unprotected': {
      ...clusterAlert('/rules', 'policy add-template conversation, then policy publish'),
      commandByContext: {
        organisation: cliHint(
          'policy add-template conversation --organisation {{name}}, then policy publish',
        ),
      },
    },
    'conversations-behind': gatewayAlert('/cluster', 'cluster status'),
  },
  scanners: {
    'scanner-down': gatewayAlert('/mail-flow/scanners', 'scanners test'),
    'scanner-missing': gatewayAlert('/mail-flow/scanners'),
    'scanner-misses-test-file': gatewayAlert('/mail-flow/scanners', 'scanners test'),
    'scanner-passes-unread': gatewayAlert('/mail-flow/scanners', 'scanners test'),
    'scanner-outdated': gatewayAlert('/mail-flow/scanners', 'scanners test'),
  },
  keys: {
    'certificate-ending': gatewayAlert('/certificates/ending', 'certs expiring'), // Includes the certificate files of this host.
    'keys-undecided': clusterAlert(
      '/certificates/conflicts',
      'certs conflicts, then certs resolve {{address}} use-new|keep-old --reason TEXT',
    ),
    'hsm-not-ready': gatewayAlert('/'),
    'hsm-key-single': clusterAlert('/certificates/authorities', 'hsm keys'),
    'hsm-key-lost': clusterAlert('/certificates/authorities', 'hsm keys'),
    'wkd-blocked': gatewayAlert('/certificates', 'key-servers'),
    'domain-key-changed': clusterAlert('/certificates/discovery', 'discovery'),
    'domain-key-unusable': clusterAlert(
      '/certificates/discovery',
      'discovery publish {{name}} --reason TEXT',
    ),
    'domain-key-dns-outdated': clusterAlert('/certificates/discovery', 'discovery records {{name}}'),
    'public-roots-stale': clusterAlert('/certificates/trusted', 'roots update [FILE] --reason TEXT'),
    'public-roots-not-updated': gatewayAlert('/certificates/trusted', 'roots update --dry-run'),
    'public-roots-removed': clusterAlert('/certificates/trusted', 'roots history'),
    'public-roots-pending': clusterAlert(
      '/certificates/trusted',
      'roots list --search pending, then roots trust or roots distrust',
    ),
    'tls-roots-stale': clusterAlert('/certificates/trusted', 'roots update [FILE] --tls --reason TEXT'),
    'tls-roots-not-updated': gatewayAlert('/certificates/trusted', 'roots update --tls --dry-run'),
    'tls-roots-pending': clusterAlert('/certificates/trusted', 'roots list --tls --search pending'),
  },
  certificateAuthorities: {
    'authority-ending': clusterAlert('/certificates/authorities', 'ca create'),
    'authority-list-ending': clusterAlert('/certificates/authorities', 'ca list, then ca load-key'),
    'authority-list-incomplete': clusterAlert('/certificates/authorities', 'ca load-key'),
    'ca-order-limit': clusterAlert('/certificates/authorities', 'ca connections'),
    'ca-orders-failed': clusterAlert('/certificates/authorities', 'ca connections'),
    'ca-orders-pending': clusterAlert('/certificates/authorities', 'ca connections'),
    'ca-orders-suspended': clusterAlert('/certificates/authorities', 'ca connections'),
    'ca-revocation-failed': clusterAlert('/certificates/authorities', 'ca revocations'),
    'certificate-chain-incomplete': {
      ...clusterAlert('/certificates', 'certs import FILE'),
      commandByContext: { unsupported: cliHint('certs --search {{address}}') },
    },
  },
  tls: {
    'acme-failed': withCloudCommand(gatewayAlert('/system/certificates', 'system certificates')),
    'acme-waiting': gatewayAlert('/cluster', 'cluster'),
    'certificate-not-installed': withCloudCommand(
      gatewayAlert('/system/certificates', 'system certificates'),
    ),
    'certificate-key-exposed': withCloudCommand(
      clusterAlert('/system/certificates', 'system upload-certificate {{name}} FILE --shared --reason TEXT'),
    ),
    'certificate-key-renewing': withCloudCommand(clusterAlert('/system/certificates', 'system certificates')),
    'certificate-key-pinned': clusterAlert('/mail-flow/inbound-tls', 'tls rollover --shared'),
    'tlsa-mismatch': clusterAlert('/mail-flow/inbound-tls', 'tls inbound'),
    'tlsa-expiring': clusterAlert('/mail-flow/inbound-tls', 'tls inbound'),
    'tlsa-rollover-waiting': gatewayAlert('/mail-flow/inbound-tls', 'tls inbound'),
    'mta-sts-blocking': clusterAlert('/mail-flow/inbound-tls', 'tls inbound'),
    'mta-sts-faulty': clusterAlert('/mail-flow/inbound-tls', 'tls inbound'),
  },
  directories: {
    'directory-waiting': clusterAlert('/people/directories', 'directories preview {{name}}'),
    'directory-halted': clusterAlert('/people/directories', 'directories sync {{name}} --yes --reason TEXT'),
    'directory-ends-rule': clusterAlert('/people/directories'),
    'directory-namesake': clusterAlert('/people/directories'),
    'directory-silent': clusterAlert('/people/directories', 'directories test {{name}}'),
    'directory-stale': clusterAlert('/people/directories', 'directories test {{name}}'),
    'directory-unwritten': clusterAlert('/people/directories'),
    'directory-secret-expiring': clusterAlert(
      '/people/directories',
      'directories update {{name}} --secret-file FILE --secret-expires DATE',
    ),
    'directory-secret-expired': clusterAlert(
      '/people/directories',
      'directories update {{name}} --secret-file FILE --secret-expires DATE',
    ),
    'seats-nearly-taken': clusterAlert('/people'),
    'seats-exceeded': clusterAlert('/people', 'users seats'),
  },
  access: {
    'approvals-waiting': clusterAlert('/approvals', 'approvals'),
    'content-access-changed': urgent(clusterAlert('/approvals', 'approvals')),
    'break-glass-used': urgent(clusterAlert('/operators/sign-in', 'sign-in acknowledge --reason TEXT')),
    'sso-check-failing': clusterAlert('/operators/sign-in', 'sign-in'),
    'sso-tokens-unchecked': clusterAlert('/operators/sign-in', 'sign-in'),
    'sso-tokens-suspended': clusterAlert('/operators/sign-in', 'sign-in'),
    'log-not-stamped': clusterAlert('/certificates/time-stamps', 'audit stamps'),
  },
  configuration: {
    'webmail-no-server': clusterAlert('/webmail?tab=servers', 'webmail enable'),
    'webmail-no-url': clusterAlert('/webmail?tab=policy', 'webmail set-policy url=URL'),
    'sms-no-provider': clusterAlert('/webmail?tab=sms', 'sms set'),
    'method-not-incoming': clusterAlert('/rules', 'policy show'),
    'password-delivery-unavailable': clusterAlert('/pdf?tab=policy', 'pdf set-policy'),
    'registration-unavailable': clusterAlert('/pdf?tab=policy', 'pdf set-policy'),
    // The page and the command depend on where the link's URL is set (configuration-findings.ts).
    'link-loopback': clusterAlert('/webmail', '{{command}}'),
    'link-not-served': gatewayAlert('/system/settings', '{{command}}'),
    'link-not-public': clusterAlert('/webmail', '{{command}}'),
    'add-in-unavailable': clusterAlert('/system/add-in', 'add-in show'),
    'domain-no-route': gatewayAlert('/mail-flow/routes', 'routes list'),
    'demo-data': clusterAlert('/domains', 'domains remove, then certs distrust'),
    'demo-rules': clusterAlert('/rules', 'policy show'),
    'demo-webmail': clusterAlert('/webmail?tab=policy', 'webmail set-policy url=URL'),
    'signature-untrusted': clusterAlert('/rules'),
    'ocr-off': gatewayAlert('/'),
  },
  webmail: {
    'webmail-away': gatewayAlert('/webmail', 'webmail status'),
    'webmail-strange': gatewayAlert('/webmail', 'webmail remove {{name}}, then webmail add'),
    'webmail-damaged': gatewayAlert('/webmail'),
    'webmail-outdated': gatewayAlert('/webmail'),
    'webmail-full': gatewayAlert('/webmail'),
    'webmail-behind': gatewayAlert('/webmail', 'webmail status'),
    'webmail-certificate': gatewayAlert('/webmail'),
    'external-undelivered': gatewayAlert('/mails', 'trace --direction inbound --state bounced'),
    'webmail-answers': gatewayAlert('/webmail'),
    'sms-failing': gatewayAlert('/webmail', 'sms test NUMBER'),
    'sms-limit': gatewayAlert('/webmail', 'sms settings'),
  },
  members: {
    'gateway-gone': { ...clusterAlert('/cluster'), command: `${START_HINT}. ${REPLACE_HINT}` },
    'witness-gone': { ...clusterAlert('/cluster'), command: `${START_WITNESS_HINT}. ${REPLACE_HINT}` },
    'one-copy': { ...gatewayAlert('/cluster'), command: `${START_HINT}. ${REPLACE_HINT}` },
    'no-second-copy': { ...gatewayAlert('/cluster'), command: START_HINT },
    'pair-apart': NO_MAJORITY_ALERT,
    'no-majority': NO_MAJORITY_ALERT,
    'cut-off': NO_MAJORITY_ALERT,
    'out-of-date': echo(gatewayAlert('/cluster')),
    'offline-limit': gatewayAlert('/cluster'),
    'offline-conflict': urgent(clusterAlert('/log', 'audit list --search "made offline on {{gateway}}"')),
    'removed-but-delivered': urgent(gatewayAlert('/mails', 'trace ID')),
    'held-after-merge': urgent(gatewayAlert('/mail-flow/queue', 'queue list --on-hold')),
    'offline-changes': gatewayAlert('/cluster'),
    'events-diverged': clusterAlert('/cluster', 'cluster diverged'),
    superseded: gatewayAlert('/cluster'),
    'gateway-twice': clusterAlert('/cluster'),
  },
  clusterMail: {
    'mails-stranded': gatewayAlert('/cluster'),
    'mails-taken-over': gatewayAlert('/cluster'),
    'history-uncopied': clusterAlert('/cluster', 'cluster'),
    'mails-uncopied': gatewayAlert('/cluster', 'cluster'),
    'spool-returning': gatewayAlert('/cluster'),
    'possible-doubles': clusterAlert('/cluster'),
  },
  maintenance: {
    'member-disk-full': echo(gatewayAlert('/cluster')),
    'member-drained': echo(
      gatewayAlert('/cluster', 'cluster drain {{name}} --cancel --reason "back in service"'),
    ),
    'member-paused': echo(
      gatewayAlert('/cluster', 'system run-level running --gateway {{name}} --reason "back in service"'),
    ),
    'gateway-leaving': gatewayAlert(
      '/cluster',
      'cluster drain {{gateway}} --cancel --reason "back in service"',
    ),
    'upgrade-stopped': urgent(
      clusterAlert('/cluster', 'cluster upgrade --resume (or --cancel) --reason TEXT'),
    ),
    'settings-differ': clusterAlert('/system/settings', 'config compare'),
    'settings-not-applied': gatewayAlert('/system/settings', 'config compare'),
    'failover-not-set': clusterAlert(
      '/cluster',
      'config set {{name}} {{value}} --cluster --reason "failover"',
    ),
    'clock-drift': clusterAlert('/cluster'),
    'engine-down': gatewayAlert('/cluster'),
    'engine-large': gatewayAlert('/cluster', 'cluster'),
  },
  serviceAddress: {
    'address-unheld': gatewayAlert('/cluster', 'cluster address'),
    'address-twice': gatewayAlert('/cluster', 'cluster address'),
    'address-no-interface': gatewayAlert('/cluster', 'cluster address'),
    'address-in-use': gatewayAlert('/cluster', 'cluster address'),
    'address-no-smtp': gatewayAlert('/system/settings', 'cluster address'),
    'address-not-served': gatewayAlert('/system/settings', 'cluster address'),
    'keepalived-missing': gatewayAlert('/cluster'),
    'keepalived-down': gatewayAlert('/cluster'),
  },
  // These are over when they are reported (node/admin/features/monitoring/incidents/).
  incidents: {
    'gateway-crashed': clusterAlert('/system/alarms'),
    'cluster-outage': clusterAlert('/system/alarms'),
    'process-crashed': clusterAlert('/system/alarms'),
    'contact-lost': clusterAlert('/cluster'),
    'majority-lost': clusterAlert('/cluster'),
    takeover: clusterAlert('/cluster'),
    'address-moved': clusterAlert('/cluster'),
    'cluster-recovered': clusterAlert('/cluster', 'cluster'),
  },
} satisfies Record<string, Partial<Record<AlertCode, AlertKind>>>;

export const KINDS: Readonly<Record<AlertCode, AlertKind>> = {
  ...KINDS_BY_TOPIC.gateway,
  ...KINDS_BY_TOPIC.eventLog,
  ...KINDS_BY_TOPIC.mailFlow,
  ...KINDS_BY_TOPIC.scanners,
  ...KINDS_BY_TOPIC.keys,
  ...KINDS_BY_TOPIC.certificateAuthorities,
  ...KINDS_BY_TOPIC.tls,
  ...KINDS_BY_TOPIC.directories,
  ...KINDS_BY_TOPIC.access,
  ...KINDS_BY_TOPIC.configuration,
  ...KINDS_BY_TOPIC.webmail,
  ...KINDS_BY_TOPIC.members,
  ...KINDS_BY_TOPIC.clusterMail,
  ...KINDS_BY_TOPIC.maintenance,
  ...KINDS_BY_TOPIC.serviceAddress,
  ...KINDS_BY_TOPIC.incidents,
};

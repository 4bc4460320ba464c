/** The notifications that channels receive: fields for programs (docs/reference/alert-channels.md) and English text. Pure. */
import { formatDay, formatZonedTime } from '#domain/partners/notices/date-format.ts';
import type { Incident } from '#node/admin/features/monitoring/incidents/incident-history.ts';
import { formatAlertSummary } from '#node/admin/server/api/alert-source.ts';
import { usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { type AlertNotice, type AlertRecord, alertKey } from './alert-state.ts';

const ID_CHARS_MAX = 200; // A gateway, a code and a name.
const SUMMARY_CHARS_MAX = 150;
const SENTENCE_CHARS_MAX = 600; // It may quote another server.
const LOCAL_LINK_NOTE =
  'The link works only on the gateway itself or through an SSH tunnel. If the admin UI has another address, enter it under Alerts (alarms.pageUrl).';

export interface AlertMessage {
  readonly event: AlertNotice['event'] | 'incident' | 'test';
  /** The same in all notifications about one alert. */
  readonly id: string;
  readonly gateway: string;
  readonly code: string;
  readonly severity: 'red' | 'amber';
  /** ISO 8601. */
  readonly since: string;
  readonly ended: string | null;
  /** The problem, without its remedy. */
  readonly summary: string;
  /** The problem and its remedy. */
  readonly sentence: string;
  readonly link: string;
}

/** Where links in emails lead. */
export function getAdminUiUrl(settings: Settings): string {
  const { alarms, hostname, web } = settings;
  const isSecure = usesTls(settings, dataLayout(settings.data), 'web');
  const host = ['0.0.0.0', '::'].includes(web.address) || isSecure ? hostname : bracketHost(web.address);
  return alarms.pageUrl?.replace(/\/+$/, '') ?? `${isSecure ? 'https' : 'http'}://${host}:${web.port}`;
}

const formatLocalTime = (time: string, settings: Settings): string =>
  formatZonedTime(Date.parse(time), 'en', resolveTimeZone(settings));

export function toAlertMessage(
  event: AlertMessage['event'],
  record: Pick<AlertRecord, 'alarm' | 'sinceMs' | 'endedAtMs'>,
  settings: Settings,
): AlertMessage {
  const { alarm: alert, sinceMs, endedAtMs } = record;
  const { day, time } = alert.facts;
  const sanitize = (text: string, charsMax: number): string => {
    let line = text.replace(/[\p{Cc}\u2028\u2029]/gu, ' ');
    if (typeof day === 'string') line = line.replace(day, formatDay(Date.parse(day), 'en'));
    if (typeof time === 'string') line = line.replace(time, formatLocalTime(time, settings));
    return line.slice(0, charsMax);
  };
  return {
    event,
    id: `${alert.of === 'cluster' ? 'cluster' : settings.node} ${alertKey(alert)}`.slice(0, ID_CHARS_MAX),
    gateway: settings.node,
    code: alert.code,
    severity: alert.severity,
    since: new Date(sinceMs).toISOString(),
    ended: endedAtMs === null ? null : new Date(endedAtMs).toISOString(),
    summary: sanitize(
      event === 'test' ? 'Alerts reach this channel' : formatAlertSummary(alert),
      SUMMARY_CHARS_MAX,
    ),
    sentence: sanitize(alert.sentence, SENTENCE_CHARS_MAX),
    link: getAdminUiUrl(settings) + alert.page,
  };
}

/** An incident gets one notification, so that repetitions need IDs of their own. */
export const toIncidentMessage = (incident: Incident, settings: Settings): AlertMessage => ({
  ...toAlertMessage('incident', incident, settings),
  id: `cluster ${incident.alarm.code} ${incident.id}`,
});

export function createTestMessage(channel: string, settings: Settings, nowMs: number): AlertMessage {
  const sentence = `This is a test of the channel ${channel}. No action is needed.`;
  const alert = {
    code: 'test',
    severity: 'amber',
    facts: {},
    sentence,
    page: '/system/alarms',
    of: 'gateway',
  } as const;
  return toAlertMessage('test', { alarm: alert, sinceMs: nowMs, endedAtMs: null }, settings);
}

function severityLabel({ event, severity }: AlertMessage): string {
  if (event === 'test') return 'Test';
  if (event === 'ended') return 'Resolved';
  if (event === 'incident') return severity === 'red' ? 'Critical incident' : 'Incident';
  const label = severity === 'red' ? 'Critical' : 'Warning';
  return event === 'reminder' ? `${label} (still active)` : label;
}

/** Critical alerts come first, then warnings, then resolved alerts. */
function urgencyRank({ event, severity }: AlertMessage): number {
  if (event === 'ended') return 2;
  return severity === 'amber' ? 1 : 0;
}

/** The email subject, which names the most severe alert. */
export function formatSubject(messages: readonly AlertMessage[]): string {
  const [first, ...others] = messages.toSorted((a, b) => urgencyRank(a) - urgencyRank(b));
  if (first === undefined) return '';
  const more = others.length > 0 ? ` (and ${others.length} more)` : '';
  return `[Sealgate ${first.gateway}] ${severityLabel(first)}: ${first.summary}${more}`;
}

export function formatAlertBody(messages: readonly AlertMessage[], settings: Settings): string[] {
  const formatAt = (time: string): string => formatLocalTime(time, settings);
  const lines = messages.flatMap((message) => {
    const { event, code, gateway, since, ended, summary, sentence, link } = message;
    const time =
      ended === null ? `since ${formatAt(since)}` : `from ${formatAt(since)} to ${formatAt(ended)}`;
    const text = event === 'ended' ? `${summary}.` : sentence;
    const source = event === 'incident' ? `Incident ${code} reported by` : `Alert ${code} on`;
    return [`${severityLabel(message)}: ${text}`, `${source} ${gateway}, ${time}`, link, ''];
  });
  const isLocal = /^https?:..(127\.|localhost\b|\[::1\])/.test(getAdminUiUrl(settings));
  return isLocal ? [...lines, LOCAL_LINK_NOTE] : lines;
}

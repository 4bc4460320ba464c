/** The notifications that channels receive: fields for programs (docs/operations/monitoring.md) and English text. Pure. */
import { formatDay, formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { summaryOf } from '#node/admin/server/api/alert-source.ts';
import { usesTls } from '#node/pki/tls/shared-certificate-file.ts';
import { bracketed } from '#node/platform/config/bracketed.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { timeZoneOf } from '#node/platform/config/time-zone.ts';
import { type AlertNotice, type AlertRecord, keyOf } from './alert-state.ts';

const ID_CHARS_MAX = 200; // A gateway, a code and a name.
const SUMMARY_CHARS_MAX = 150;
const SENTENCE_CHARS_MAX = 600; // It may quote another server.
const LOCAL_LINKS =
  'The link works only on the gateway itself or through an SSH tunnel. If the admin UI has another address, enter it under Alerts (alarms.pageUrl).';

export interface AlertMessage {
  readonly event: AlertNotice['event'] | 'test';
  /** The same in all notifications about one alert. */
  readonly id: string;
  readonly gateway: string;
  readonly code: string;
  readonly severity: 'red' | 'amber';
  /** ISO 8601. */
  readonly since: string;
  readonly ended: string | null;
  /** The problem alone. */
  readonly summary: string;
  /** The problem and its remedy. */
  readonly sentence: string;
  readonly link: string;
}

/** Where links in emails lead. */
export function pageUrl(settings: Settings): string {
  const { alarms, hostname, web } = settings;
  const isSecure = usesTls(settings, layoutOf(settings.data), 'web');
  const host = ['0.0.0.0', '::'].includes(web.address) || isSecure ? hostname : bracketed(web.address);
  return alarms.pageUrl?.replace(/\/+$/, '') ?? `${isSecure ? 'https' : 'http'}://${host}:${web.port}`;
}

const localTime = (time: string, settings: Settings): string =>
  formatZonedTime(Date.parse(time), 'en', timeZoneOf(settings));

export function alertMessage(
  event: AlertMessage['event'],
  record: Pick<AlertRecord, 'alarm' | 'sinceMs' | 'endedAtMs'>,
  settings: Settings,
): AlertMessage {
  const { alarm, sinceMs, endedAtMs } = record;
  const { day, time } = alarm.facts;
  const readable = (text: string, charsMax: number): string => {
    let line = text.replace(/[\p{Cc}\u2028\u2029]/gu, ' ');
    if (typeof day === 'string') line = line.replace(day, formatDay(Date.parse(day), 'en'));
    if (typeof time === 'string') line = line.replace(time, localTime(time, settings));
    return line.slice(0, charsMax);
  };
  return {
    event,
    id: `${alarm.of === 'cluster' ? 'cluster' : settings.node} ${keyOf(alarm)}`.slice(0, ID_CHARS_MAX),
    gateway: settings.node,
    code: alarm.code,
    severity: alarm.severity,
    since: new Date(sinceMs).toISOString(),
    ended: endedAtMs === null ? null : new Date(endedAtMs).toISOString(),
    summary: readable(event === 'test' ? 'Alerts reach this channel' : summaryOf(alarm), SUMMARY_CHARS_MAX),
    sentence: readable(alarm.sentence, SENTENCE_CHARS_MAX),
    link: pageUrl(settings) + alarm.page,
  };
}

export function testMessage(channel: string, settings: Settings, nowMs: number): AlertMessage {
  const sentence = `This is a test of the channel ${channel}. No action is needed.`;
  const alarm = {
    code: 'test',
    severity: 'amber',
    facts: {},
    sentence,
    page: '/system/alarms',
    of: 'gateway',
  } as const;
  return alertMessage('test', { alarm, sinceMs: nowMs, endedAtMs: null }, settings);
}

function labelOf({ event, severity }: AlertMessage): string {
  if (event === 'test' || event === 'ended') return event === 'test' ? 'Test' : 'Resolved';
  const word = severity === 'red' ? 'Critical' : 'Warning';
  return event === 'reminder' ? `${word} (still active)` : word;
}

/** The email subject, which names the most severe alert. */
export function headline(messages: readonly AlertMessage[]): string {
  const rank = ({ event, severity }: AlertMessage): number =>
    event === 'ended' ? 2 : Number(severity === 'amber');
  const [first, ...others] = messages.toSorted((a, b) => rank(a) - rank(b));
  if (first === undefined) return '';
  const more = others.length > 0 ? ` (and ${others.length} more)` : '';
  return `[Sealgate ${first.gateway}] ${labelOf(first)}: ${first.summary}${more}`;
}

export function linesOf(messages: readonly AlertMessage[], settings: Settings): string[] {
  const at = (time: string): string => localTime(time, settings);
  const lines = messages.flatMap((message) => {
    const { code, gateway, since, ended, summary, sentence, link } = message;
    const time = ended === null ? `since ${at(since)}` : `from ${at(since)} to ${at(ended)}`;
    const text = ended === null ? sentence : `${summary}.`;
    return [`${labelOf(message)}: ${text}`, `Alert ${code} on ${gateway}, ${time}`, link, ''];
  });
  const isLocal = /^https?:..(127\.|localhost\b|\[::1\])/.test(pageUrl(settings));
  return isLocal ? [...lines, LOCAL_LINKS] : lines;
}

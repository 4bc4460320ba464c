/** Encodes a syslog message (RFC 5424). */
import type { Settings } from '#node/platform/config/settings.ts';

const TEXT_BYTES_MAX = 7_600; // With the header, this fits rsyslog's limit of 8,096 bytes.
const HOSTNAME_CHARS_MAX = 255;
export const APP_NAME = 'sealgate';

export interface SyslogMessage {
  /** 0 to 7 (RFC 5424 §6.2.1). */
  readonly severity: number;
  readonly atMs: number;
  /** MSGID. `alarm` marks an alert. */
  readonly kind: 'log' | 'alarm';
  /** One line. */
  readonly text: string;
}

export type SyslogSettings = Pick<Settings, 'hostname' | 'logs'>;

/** RFC 5424 §6.2.1. */
function facilityCode({ logs: { facility } }: SyslogSettings): number {
  if (facility === 'mail') return 2;
  if (facility === 'daemon') return 3;
  return 16 + Number(facility.at(-1)); // local0 to local7
}

const formatPriority = (settings: SyslogSettings, { severity }: SyslogMessage): string =>
  `<${facilityCode(settings) * 8 + severity}>`;

/** Truncates at a character boundary. */
function truncate(text: string): string {
  const { read } = new TextEncoder().encodeInto(
    text,
    new Uint8Array(Math.min(TEXT_BYTES_MAX, text.length * 3)),
  );
  return text.slice(0, read);
}

/** Omits the optional byte order mark (RFC 5424 §6.4), which breaks JSON parsers. */
export function encodeMessage(settings: SyslogSettings, message: SyslogMessage): Buffer {
  const host = settings.hostname.replace(/[^\x21-\x7e]/g, '').slice(0, HOSTNAME_CHARS_MAX) || '-';
  const head = `${formatPriority(settings, message)}1 ${new Date(message.atMs).toISOString()} ${host} ${APP_NAME}`;
  return Buffer.from(`${head} - ${message.kind} - ${truncate(message.text)}`);
}

/** A line for `logger --prio-prefix`. */
export const encodeLoggerLine = (settings: SyslogSettings, message: SyslogMessage): Buffer =>
  Buffer.from(`${formatPriority(settings, message)}${truncate(message.text)}\n`);

/** Presents an event as a row of the audit log. */

import type { StoredEvent } from '#consensus/event-log.ts';
import type { AuditRow } from './audit-types.ts';

const VALUE_CHARS_MAX = 160; // A base64 certificate has about 2,000; the start is enough to recognise it.
const PAYLOAD_CHARS_MAX = 100_000;

/**
 * Long strings in a payload are binary data and are shown as prefix and length. Values that allow offline password
 * guessing (hashes and password-locked keys) are hidden.
 */
function abbreviateValue(key: string, value: unknown): unknown {
  if (['passwordHash', 'lock', 'digests', 'refreshToken'].includes(key)) return '…';
  if (typeof value !== 'string' || value.length <= VALUE_CHARS_MAX) return value;
  return `${value.slice(0, VALUE_CHARS_MAX / 2)}… (${value.length} characters)`;
}

/** Their long values are text, such as a list of routes. */
const UNABBREVIATED_KINDS = ['SettingsChanged', 'SharedSettingsChanged'];

function formatPayload({ kind, payload }: StoredEvent): string {
  const reviver = UNABBREVIATED_KINDS.includes(kind) ? undefined : abbreviateValue;
  const text = Buffer.from(payload).toString('utf8');
  try {
    return JSON.stringify(JSON.parse(text, reviver), null, 2).slice(0, PAYLOAD_CHARS_MAX);
  } catch {
    return String(abbreviateValue('', text)); // Possibly written by a newer version; show it anyway.
  }
}

export function toAuditRow(event: StoredEvent, name: string): AuditRow {
  return {
    position: String(event.position),
    stream: event.stream,
    name,
    version: event.version,
    kind: event.kind,
    atMs: event.atMs,
    actor: event.actor,
    reason: event.reason,
    node: event.node,
    hash: Buffer.from(event.hash).toString('hex'),
    redactedBy: event.redacted?.toString() ?? null,
    payload: formatPayload(event),
  };
}

/** Search terms: pairs of field and lower-case value. Pure. */

import { TLS_LABEL } from '#node/mail/pipeline/contracts/report.ts';

/** The protection with which a copy left. `untouched`: unchanged, and possibly protected by its sender. */
export const PROTECTION_KINDS = [
  'smime',
  'openpgp',
  'pdf',
  'webmail',
  'signed',
  'clear',
  'untouched',
  'tls',
] as const;
export type ProtectionKind = (typeof PROTECTION_KINDS)[number];

/** Search values: one protection, or `unencrypted` for all those where this gateway did not encrypt. */
export const PROTECTION_FILTERS = [...PROTECTION_KINDS, 'unencrypted'] as const;
export type ProtectionFilter = (typeof PROTECTION_FILTERS)[number];

export const protectionTerms = (filter: ProtectionFilter): string[] => {
  const protections: readonly ProtectionKind[] =
    filter === 'unencrypted' ? ['signed', 'clear', 'untouched'] : [filter];
  return protections.map((protection) => toTerm('left', protection));
};

/**
 * `from`, `to`: an address or `@domain`. `server`: the next hop's name or address. `hit`, `monitored`, `origin`: see rule-hits.ts.
 * `notice`: the spool id of an invitation or receipt for the message.
 */
export type TermField =
  | 'from'
  | 'to'
  | 'message'
  | 'notice'
  | 'server'
  | 'rule'
  | 'hit'
  | 'monitored'
  | 'origin'
  | 'organisation'
  | 'left'
  | 'state'
  | 'status'
  | 'direction'
  | 'encryption';

/** The fields that a bare search word is matched against. */
export const WORD_FIELDS: readonly TermField[] = ['from', 'to', 'message', 'server'];

const VALUE_CHARS_MAX = 320; // The longest address; keeps index keys short.

export const toTerm = (field: TermField, value: string): string => `${field}!${normaliseValue(value)}`;

/** The start of the index keys for a term. */
export const termPrefix = (term: string): string => `term!${term}\u0000`;

/** Accepts a Message-ID with or without angle brackets. */
export const bareMessageId = (text: string): string => text.trim().replace(/^<|>$/g, '');

/** Classifies the protection string that the pipeline recorded (node/mail/pipeline/enqueue/enqueue.ts). */
export function classifyProtection(protection: string): ProtectionKind {
  if (protection.startsWith('pdf')) return 'pdf';
  if (protection === 'webmail') return 'webmail';
  if (protection.startsWith(TLS_LABEL)) return 'tls';
  if (protection.endsWith('encrypted')) return protection.startsWith('openpgp') ? 'openpgp' : 'smime';
  if (protection.endsWith('signed')) return 'signed';
  return protection === 'clear' ? 'clear' : 'untouched';
}

export function normaliseValue(value: string): string {
  return value
    .toLowerCase()
    .replace(/[\u0000-\u001f\uffff]/g, '')
    .slice(0, VALUE_CHARS_MAX);
}

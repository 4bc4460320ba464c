/** Search terms: pairs of field and lower-case value. Pure. */

import { PROTECTION_KINDS, type ProtectionKind } from '#node/storage/trace/protection-label.ts';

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
 * `notice`: the spool id of an invitation or receipt for the message. `correspondent`: see correspondent-terms.ts.
 */
export type TermField =
  | 'correspondent'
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

export function normaliseValue(value: string): string {
  return value
    .toLowerCase()
    .replace(/[\u0000-\u001f\uffff]/g, '')
    .slice(0, VALUE_CHARS_MAX);
}

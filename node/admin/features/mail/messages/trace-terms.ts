/** The search terms of a message: pairs of field and lower-case value. Pure. */

import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { buildTrace } from './build-trace.ts';
import type { MailParts } from './trace-records.ts';

/** The protection with which a copy left. `untouched`: unchanged, and possibly protected by its sender. */
export const PROTECTION_KINDS = [
  'smime',
  'openpgp',
  'pdf',
  'webmail',
  'signed',
  'clear',
  'untouched',
] as const;
export type ProtectionKind = (typeof PROTECTION_KINDS)[number];

/** Search values: one protection, or `unencrypted` for all those where this gateway did not encrypt. */
export const PROTECTION_FILTERS = [...PROTECTION_KINDS, 'unencrypted'] as const;
export type ProtectionFilter = (typeof PROTECTION_FILTERS)[number];

export const protectionTerms = (word: ProtectionFilter): string[] => {
  const protections: readonly ProtectionKind[] =
    word === 'unencrypted' ? ['signed', 'clear', 'untouched'] : [word];
  return protections.map((protection) => termOf('left', protection));
};

/** `from`, `to`: an address or `@domain`. `server`: the next hop's name or address. `hit`: see rule-hits.ts. */
export type TermField = 'from' | 'to' | 'message' | 'server' | 'rule' | 'hit' | 'left' | 'state';

/** The fields that a bare search word is matched against. */
export const WORD_FIELDS: readonly TermField[] = ['from', 'to', 'message', 'server'];

const VALUE_CHARS_MAX = 320; // The longest address; keeps index keys short.
const SERVER = /^(?<name>[^[\]]*?)(?:\[(?<address>[^\]]+)\])?(?::\d+)?$/;

export const termOf = (field: TermField, value: string): string => `${field}!${normaliseValue(value)}`;

/** Accepts a Message-ID with or without angle brackets. */
export const bareMessageId = (text: string): string => text.trim().replace(/^<|>$/g, '');

export function termsOf(parts: MailParts): Set<string> {
  const { received, decided, sent } = parts;
  const sender = received?.sender ?? decided?.sender ?? null;
  const recipients = new Set([
    ...(received?.recipients ?? []),
    ...(decided?.recipients.flatMap((r) => [r.recipient, ...r.copies.map(({ deliverTo }) => deliverTo)]) ??
      []),
  ]);
  const terms = new Set([termOf('state', buildTrace('', parts).state)]);
  const add = (field: TermField, value: string | null | undefined): void => {
    if (value) terms.add(termOf(field, value));
  };
  const addAddress = (field: 'from' | 'to', address: string): void => {
    add(field, address);
    add(field, address.slice(address.lastIndexOf('@')));
  };
  if (sender !== null) addAddress('from', sender);
  for (const address of recipients) addAddress('to', address);
  add('message', bareMessageId(decided?.messageId ?? ''));
  for (const digest of decided?.ciphertexts ?? []) add('message', digest);
  for (const { rule, ruleBook, copies } of decided?.recipients ?? []) {
    add('rule', rule);
    if (rule !== null) add('hit', `${ruleBook?.organisation ?? FIRST_ORGANISATION} ${rule}`);
    for (const { protection } of copies) add('left', protectionKindOf(protection));
  }
  for (const { nextHop } of sent) {
    const { name, address } = SERVER.exec(nextHop)?.groups ?? {};
    add('server', name);
    add('server', address);
  }
  return terms;
}

/** Classifies the protection string that the pipeline recorded (node/mail/protect/pipeline/enqueue/enqueue.ts). */
export function protectionKindOf(protection: string): ProtectionKind {
  if (protection.startsWith('pdf')) return 'pdf';
  if (protection === 'webmail') return 'webmail';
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

/** The label that says in a trace how a copy was protected, and its parser. A storage format. */

import type { Copy } from '#domain/policy/planning/plan.ts';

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

const TLS_LABEL = 'verified TLS';

export function formatProtectionLabel(copy: Copy): string {
  const { sign, encrypt } = copy.protection;
  if (copy.untouched && encrypt !== 'tls') return 'untouched';
  if (encrypt === 'pdf') return sign ? `pdf, carrier signed with ${sign}` : 'pdf';
  if (encrypt === 'webmail') return 'webmail';
  if (encrypt === 'tls') return sign ? `${TLS_LABEL}, ${sign} signed` : TLS_LABEL;
  if (encrypt) return sign ? `${encrypt} signed and encrypted` : `${encrypt} encrypted`;
  return sign ? `${sign} signed` : 'clear';
}

export function classifyProtection(protection: string): ProtectionKind {
  if (protection.startsWith('pdf')) return 'pdf';
  if (protection === 'webmail') return 'webmail';
  if (protection.startsWith(TLS_LABEL)) return 'tls';
  if (protection.endsWith('encrypted')) return protection.startsWith('openpgp') ? 'openpgp' : 'smime';
  if (protection.endsWith('signed')) return 'signed';
  return protection === 'clear' ? 'clear' : 'untouched';
}

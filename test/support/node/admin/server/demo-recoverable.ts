/** The keys of a long-standing user, for admin API tests. */

import type { RecoverableKey } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { ExpiryRow } from '#node/pki/ca/expiries.ts';

const DAY = 86_400_000;

export function demoRecoverable(nowMs: number, address: string): RecoverableKey[] {
  if (!address.endsWith('@example.org')) return [];
  const key = (n: number, change: Partial<RecoverableKey>): RecoverableKey => ({
    keyId: `key-${n}`,
    id: `smime/${`${n}b`.repeat(32)}`,
    name: 'CN=Anna Muster',
    fromMs: nowMs - 100 * DAY,
    untilMs: nowMs + 200 * DAY,
    state: 'active',
    reach: 'person',
    alsoFor: [],
    ...change,
  });
  return [
    key(2, {}),
    key(3, { state: 'retired', fromMs: nowMs - 900 * DAY, untilMs: nowMs - 170 * DAY }),
    key(4, {
      state: 'revoked',
      fromMs: nowMs - 990 * DAY,
      untilMs: nowMs - 260 * DAY,
      alsoFor: ['info@example.org'],
    }),
    key(5, { id: `openpgp/${'4d'.repeat(20)}`, name: 'Anna Muster <anna@example.org>', untilMs: null }),
    key(6, { name: 'CN=Example Ltd', reach: 'domain', alsoFor: ['office@example.org'] }),
  ];
}

export function demoEndings(nowMs: number): ExpiryRow[] {
  const id = `smime/${'1a'.repeat(32)}`;
  return [
    { what: 'partner-certificate', id, name: 'otto@old.example', endsAtMs: nowMs - 3 * DAY },
    { what: 'server-file', id: null, name: 'receive.tlsCertificate', endsAtMs: nowMs + 9 * DAY },
    { what: 'own-certificate', id, name: 'anna@example.org', endsAtMs: nowMs + 25 * DAY },
  ];
}

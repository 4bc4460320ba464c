/** Whether this gateway's token can use the keys that an operator wants made there. One that it makes and cannot use stops mail. */
import type { KeyResidence } from '#domain/pki/keys/key-storage-policy.ts';
import type { HsmStatus, HsmUse } from '#node/pki/hsm/port.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';

type Uses = Partial<Record<KeyAlgorithm['type'], HsmUse>>;
const SIGNS: Uses = { rsa: 'rsa-sign', ec: 'ecdsa-sign' };
const OPENS: Uses = { rsa: 'rsa-decrypt', ec: 'ecdh' };

export interface AlgorithmsInUse {
  readonly authorities: readonly KeyAlgorithm['type'][];
  readonly people: readonly KeyAlgorithm['type'][];
}

/** For the operator; null: it lacks nothing of that. */
export function missingCapability(
  lacks: HsmStatus['lacks'],
  wanted: KeyResidence,
  { authorities, people }: AlgorithmsInUse,
): string | null {
  const another = 'Choose another kind of key in the certificate profile, or leave these keys in the log.';
  const leave = 'Leave these keys in the log.';
  const needs = [
    { kind: 'authorities', uses: authorities.map((type) => SIGNS[type]), way: leave },
    { kind: 'signing', uses: people.map((type) => SIGNS[type]), way: another },
    { kind: 'decryption', uses: people.map((type) => OPENS[type]), way: another },
    { kind: 'dkim', uses: [SIGNS.rsa], way: leave },
  ] as const;
  for (const { kind, uses, way } of needs) {
    const lack = wanted[kind] && lacks.find(({ use }) => uses.some((item) => item === use));
    if (lack) return `The HSM lacks ${lack.mechanism}, which keys for ${kind} need. ${way}`;
  }
  return null;
}

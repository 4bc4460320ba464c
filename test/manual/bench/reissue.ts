/**
 * The reissue benchmark: reissuing many users' certificates with the real log and `keys` process, with new keys and
 * with existing ones.
 */

import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { AT, meta, SETTINGS, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { type BenchRow, figureRow } from './bench-row.ts';
import { ROUNDS } from './scale.ts';

const HOUR = 3_600_000;
const AT_ONCE = 8; // As node/pki/ca/reissue-job.ts does.
const KINDS: readonly (readonly [string, KeyAlgorithm, number])[] = [
  ['RSA 3072', { type: 'rsa', bits: 3072 }, 8], // Two keys per user take a few hundred milliseconds.
  ['P-256', { type: 'ec', curve: 'P-256' }, 80],
];

export async function bench(): Promise<BenchRow[]> {
  const gateway = await scratchGateway();
  const rows: BenchRow[] = [];
  try {
    for (const [name, userKey, userCount] of KINDS) {
      const issuingKey = { type: 'rsa', bits: 3072 } as const;
      const ca = createCertificateAuthority(gateway.ports, { ...SETTINGS, issuingKey, userKey });
      await ca.ensure(meta());
      /** Users per second. */
      const issue = async (atMs: number, keepKeys: boolean): Promise<number> => {
        const started = performance.now();
        for (let from = 0; from < userCount; from += AT_ONCE) {
          const part = Array.from({ length: AT_ONCE }, (_, i) => `${name.replace(' ', '')}-${from + i}`);
          const anew = { before: atMs, keepKeys };
          await Promise.all(
            part.map((who) =>
              ca.enrol({ address: `${who}@example.org`, name: '', reissue: anew }, meta({ atMs })),
            ),
          );
        }
        return (userCount * 1000) / (performance.now() - started);
      };
      const made: number[] = [];
      const kept: number[] = [];
      for (let round = 0; round < ROUNDS; round++) {
        made.push(await issue(AT + 2 * round * HOUR, false));
        kept.push(await issue(AT + (2 * round + 1) * HOUR, true));
      }
      rows.push(figureRow('P31', `reissuing certificates, new ${name} keys`, 'users/s', made));
      rows.push(figureRow('P31', `reissuing certificates, ${name} keys kept`, 'users/s', kept));
    }
    return rows;
  } finally {
    await gateway.stop();
  }
}

/** P27: a message of 10 KB to 100 MB for one recipient. */
import { readFileSync, writeFileSync } from 'node:fs';
import { importFile, PARTNER, SENDER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { gpgHome } from './gpg-home.ts';
import {
  type Costs,
  carry,
  mailCost,
  mailOf,
  type Stand,
  slopeRow,
  type Traffic,
  textOf,
} from './growth-cost.ts';
import { BY_OPENPGP, BY_SMIME, onStand } from './growth-stand.ts';
import { type MailAuthority, mailAuthority, PKCS12_PASSWORD } from './mail-authority.ts';

/** The size in kilobytes, and the number of messages. */
const STEPS = [
  [10, 120],
  [100, 60],
  [1000, 15],
  [10_000, 3],
  [100_000, 1],
] as const;
/** OpenPGP is limited to 72 MiB, and this size once encrypted is a gateway's default size limit. */
const ENCRYPTED_KB_MAX = 70_000;
const WARM_UP_KB = 100;
const WARM_UP_MAILS = 80;

type Kind = (sizeBytes: number) => Omit<Traffic, 'mails'>;

const outgoing =
  (from: string): Kind =>
  (sizeBytes) => ({ from, to: [PARTNER], mail: mailOf(from, [PARTNER], sizeBytes) });

const incoming =
  (ca: MailAuthority): Kind =>
  (sizeBytes) => {
    writeFileSync(ca.at('plain'), `Content-Type: text/plain\r\n\r\n${textOf(sizeBytes)}`);
    ca.run(...'cms -sign -crlfeol -in plain -signer bob.pem -inkey bob.key -out signed'.split(' '));
    const encrypt = `cms -encrypt -aes256 -binary -crlfeol -in signed -from ${PARTNER} -to ${SENDER}`;
    ca.run(...`${encrypt} -subject Minutes -out in.eml alice.pem`.split(' '));
    const mail = Buffer.from(readFileSync(ca.at('in.eml'), 'latin1').replace(/\r?\n/g, '\r\n'), 'latin1');
    return { from: PARTNER, to: [SENDER], mail, isIncoming: true };
  };

async function rowFor(what: string, stand: Stand, kind: Kind, kbMax = Infinity): Promise<BenchRow> {
  await carry(stand, { ...kind(WARM_UP_KB * 1000), mails: WARM_UP_MAILS });
  const costs: Costs = new Map();
  for (const [step, mails] of STEPS) {
    const kb = Math.min(step, kbMax);
    costs.set(kb, await mailCost(`${kb} KB, ${what}`, stand, { ...kind(kb * 1000), mails }));
  }
  return slopeRow(`kilobytes, ${what}`, costs);
}

export function bench(): Promise<BenchRow[]> {
  const [ca, home] = [mailAuthority(), gpgHome()];
  return onStand(async (stand) => {
    ca.person('alice', SENDER, 2048);
    ca.person('bob', PARTNER, 2048);
    for (const path of [ca.at('ca.pem'), ca.at('bob.pem'), home.publicKey])
      await importFile(stand.gateway, path);
    await importFile(stand.gateway, ca.at('alice.p12'), PKCS12_PASSWORD);
    return [
      await rowFor('passed on', stand, outgoing(SENDER)),
      await rowFor('S/MIME', stand, outgoing(BY_SMIME)),
      await rowFor('OpenPGP', stand, outgoing(BY_OPENPGP), ENCRYPTED_KB_MAX),
      await rowFor('incoming S/MIME', stand, incoming(ca), ENCRYPTED_KB_MAX),
    ];
  }).finally(() => {
    ca.remove();
    home.remove();
  });
}

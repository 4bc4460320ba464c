/** P27: a 10 KB message to 1, 10, 100 and 1,000 recipients. */
import { readFileSync, writeFileSync } from 'node:fs';
import { createMessage, encrypt, generateKey, type PrivateKey } from 'openpgp';
import { DAY, type Made, pem, person } from '../../support/node/formats/crypto/x509/made-certificate.ts';
import { importFile, PARTNER, SENDER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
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
import { addPartners, BY_OPENPGP, BY_SMIME, onStand, trustedAuthority } from './growth-stand.ts';
import { type MailAuthority, mailAuthority } from './mail-authority.ts';
import { addressOfPartner } from './many-partners.ts';

const MOST = 1000;
/** The number of recipients, and enough messages to take about a second. */
const STEPS = [
  [1, 120],
  [10, 60],
  [100, 20],
  [MOST, 4],
] as const;
const WARM_UP_RECIPIENTS = 50;
const WARM_UP_MAILS = 40;

const partners = (count: number): string[] => Array.from({ length: count }, (_, n) => addressOfPartner(n));

const people = (count: number): string[] =>
  Array.from({ length: count }, (_, n) => `person-${n}@example.org`);

type Kind = (recipients: number, mails: number) => Traffic;

const named =
  (from: string): Kind =>
  (count, mails) => ({ from, to: partners(count), mail: mailOf(from, partners(count)), mails });

/** Each Bcc recipient gets a separate ciphertext, which multiplies the work. */
const blind: Kind = (count, mails) => ({
  ...{ from: BY_SMIME, to: partners(count), mail: mailOf(BY_SMIME, [BY_SMIME]) },
  ...{ mails: count === 1 ? mails : Math.ceil(mails / 4), transactions: count },
});

/** Signed by an external sender and verified for internal users. */
function incoming(ca: MailAuthority): Kind {
  ca.person('bob', PARTNER, 2048);
  writeFileSync(ca.at('plain'), `Content-Type: text/plain\r\n\r\n${textOf(10_000)}`);
  const sign = `cms -sign -crlfeol -in plain -signer bob.pem -inkey bob.key -from ${PARTNER} -to all@example.org`;
  ca.run(...`${sign} -subject Minutes -out signed`.split(' '));
  const mail = readFileSync(ca.at('signed'));
  return (count, mails) => ({ from: PARTNER, to: people(count), mail, mails, isIncoming: true });
}

/** Encrypted by an external sender for each internal user's own key. */
async function encryptedForEach({ gateway }: Stand, ca: MailAuthority, issuer: Made): Promise<Kind> {
  const [notBefore, notAfter] = [Date.now() - DAY, Date.now() + 365 * DAY];
  const files = people(MOST).map((address) => {
    const { certificate, key } = person(issuer, {
      name: address,
      mail: [address],
      usage: ['keyAgreement'],
      notBefore,
      notAfter,
    });
    writeFileSync(ca.at(`${address}.pem`), pem(certificate.der));
    return `${key.export({ format: 'pem', type: 'pkcs8' })}${pem(certificate.der)}`;
  });
  writeFileSync(ca.at('people.pem'), files.join(''));
  await importFile(gateway, ca.at('people.pem'));
  return (count, mails) => {
    const to = people(count);
    const encrypt = `cms -encrypt -aes256 -binary -in signed -from ${PARTNER} -to all@example.org -subject Minutes`;
    const text = ca.run(...encrypt.split(' '), ...to.map((address) => `${address}.pem`)).toString('latin1');
    const mail = Buffer.from(text.replace(/\r?\n/g, '\r\n'), 'latin1');
    return { from: PARTNER, to, mail, mails: count === 1 ? mails : Math.ceil(mails / 4), isIncoming: true };
  };
}

/** The same in OpenPGP, without a signature. */
async function openPgpForEach({ gateway }: Stand, path: string): Promise<Kind> {
  const keys: PrivateKey[] = [];
  for (const email of people(MOST))
    keys.push((await generateKey({ userIDs: [{ email }], format: 'object' })).privateKey);
  writeFileSync(path, keys.map((key) => key.armor()).join('\n'));
  await importFile(gateway, path);
  const binary = new TextEncoder().encode(`Content-Type: text/plain\r\n\r\n${textOf(10_000)}`);
  const mailTo = new Map<number, Buffer>();
  for (const count of [WARM_UP_RECIPIENTS, ...STEPS.map(([step]) => step)]) {
    const message = await createMessage({ binary });
    const lines = [
      `From: ${PARTNER}\nTo: all@example.org\nSubject: Minutes\nMIME-Version: 1.0`,
      'Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\n',
      '--b\nContent-Type: application/pgp-encrypted\n\nVersion: 1\n',
      '--b\nContent-Type: application/octet-stream\n',
      await encrypt({ message, encryptionKeys: keys.slice(0, count).map((key) => key.toPublic()) }),
      '--b--\n',
    ];
    mailTo.set(count, Buffer.from(lines.join('\n').replace(/\r?\n/g, '\r\n')));
  }
  return (count, mails) => ({
    ...{ from: PARTNER, to: people(count), mail: mailTo.get(count) as Buffer },
    ...{ mails: count === 1 ? mails : Math.ceil(mails / 4), isIncoming: true },
  });
}

async function importOpenPgpKeys({ gateway }: Stand, path: string): Promise<void> {
  const keys: string[] = [];
  for (const email of partners(MOST)) keys.push((await generateKey({ userIDs: [{ email }] })).publicKey);
  writeFileSync(path, keys.join('\n'));
  await importFile(gateway, path);
}

async function rowFor(what: string, stand: Stand, kind: Kind): Promise<BenchRow> {
  await carry(stand, kind(WARM_UP_RECIPIENTS, WARM_UP_MAILS));
  await carry(stand, kind(MOST, 2)); // Each certificate is validated once, and parsed once by each worker.
  const costs: Costs = new Map();
  for (const [count, mails] of STEPS)
    costs.set(count, await mailCost(`${count} recipients, ${what}`, stand, kind(count, mails)));
  return slopeRow(`recipients, ${what}`, costs);
}

export function bench(): Promise<BenchRow[]> {
  const ca = mailAuthority();
  return onStand(async (stand) => {
    await importFile(stand.gateway, ca.at('ca.pem'));
    const rows = [
      await rowFor('passed on', stand, named(SENDER)),
      await rowFor('incoming and signed', stand, incoming(ca)),
    ];
    const authority = await trustedAuthority(stand.gateway);
    await addPartners(stand.gateway, authority, 0, MOST);
    rows.push(await rowFor('S/MIME', stand, named(BY_SMIME)));
    rows.push(await rowFor('S/MIME, blind copies', stand, blind));
    await importOpenPgpKeys(stand, ca.at('partners.asc'));
    rows.push(await rowFor('OpenPGP', stand, named(BY_OPENPGP)));
    rows.push(await rowFor('incoming S/MIME', stand, await encryptedForEach(stand, ca, authority)));
    return [
      ...rows,
      await rowFor('incoming OpenPGP', stand, await openPgpForEach(stand, ca.at('people.asc'))),
    ];
  }).finally(ca.remove);
}

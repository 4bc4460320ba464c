/** A scaling benchmark: a 10 KB message to 100 and 1,000 recipients. */

import { readFileSync, writeFileSync } from 'node:fs';
import { createMessage, encrypt, generateKey, type PrivateKey } from 'openpgp';
import {
  DAY,
  pem,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { importFile, PARTNER, SENDER } from './bench-gateway.ts';
import { type BenchRow, inRounds, median } from './bench-row.ts';
import { type Costs, mailCost, sendTraffic, slopeRow, type Testbed, type Traffic } from './growth-cost.ts';
import { type MailAuthority, mailAuthority } from './mail-authority.ts';
import { addPartners, addressOfPartner, trustedAuthority } from './many-partners.ts';
import { TEXT_ONLY_BYTES, textEntity, textMessage, withCrLf } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { BY_OPENPGP, BY_SMIME, startScalingGateway } from './scaling-gateway.ts';

const MOST = scaled(1000);
/** The number of recipients, and enough messages to take about a second. */
const STEPS = [
  [scaled(100), 12],
  [MOST, 2],
] as const;
const WARM_UP_RECIPIENTS = scaled(50);
const WARM_UP_MAILS = 20;
const DECRYPTED = /status=decrypted/;

const partners = (count: number): string[] => Array.from({ length: count }, (_, n) => addressOfPartner(n));

const addresses = (count: number): string[] =>
  Array.from({ length: count }, (_, n) => `person-${n}@example.org`);

type Kind = (recipients: number, mails: number) => Traffic;

const trafficFrom =
  (from: string): Kind =>
  (count, mails) => ({ from, to: partners(count), mail: textMessage(from, partners(count)), mails });

/** Each Bcc recipient gets a separate ciphertext, which multiplies the work. */
const bccTraffic: Kind = (count, mails) => ({
  from: BY_SMIME,
  to: partners(count),
  mail: textMessage(BY_SMIME, [BY_SMIME]),
  mails: Math.ceil(mails / 2),
});

/** Signed by an external sender and verified for internal users. */
function incomingTraffic(ca: MailAuthority): Kind {
  ca.person('bob', PARTNER, 2048);
  writeFileSync(ca.pathTo('plain'), textEntity(TEXT_ONLY_BYTES));
  const sign = `cms -sign -crlfeol -in plain -signer bob.pem -inkey bob.key -from ${PARTNER} -to all@example.org`;
  ca.run(...`${sign} -subject Minutes -out signed`.split(' '));
  const mail = Buffer.from(withCrLf(readFileSync(ca.pathTo('signed'), 'latin1')), 'latin1');
  return (count, mails) => ({ from: PARTNER, to: addresses(count), mail, mails, isIncoming: true });
}

/** Encrypted by an external sender for each internal user's own key. */
async function encryptedForEach(
  { gateway }: Testbed,
  ca: MailAuthority,
  issuer: TestCertificate,
): Promise<Kind> {
  const notBefore = Date.now() - DAY;
  const notAfter = Date.now() + 365 * DAY;
  const files = addresses(MOST).map((address) => {
    const { certificate, key } = userCertificate(issuer, {
      name: address,
      mail: [address],
      usage: ['keyAgreement'],
      notBefore,
      notAfter,
    });
    writeFileSync(ca.pathTo(`${address}.pem`), pem(certificate.der));
    return `${key.export({ format: 'pem', type: 'pkcs8' })}${pem(certificate.der)}`;
  });
  writeFileSync(ca.pathTo('people.pem'), files.join(''));
  await importFile(gateway, ca.pathTo('people.pem'));
  return (count, mails) => {
    const to = addresses(count);
    const encrypt = `cms -encrypt -aes256 -binary -in signed -from ${PARTNER} -to all@example.org -subject Minutes`;
    const text = ca.run(...encrypt.split(' '), ...to.map((address) => `${address}.pem`)).toString('latin1');
    const mail = Buffer.from(withCrLf(text), 'latin1');
    return { from: PARTNER, to, mail, mails: Math.ceil(mails / 2), isIncoming: true, arrivesAs: DECRYPTED };
  };
}

/** The same in OpenPGP, without a signature. */
async function openPgpForEach({ gateway }: Testbed, path: string): Promise<Kind> {
  const keys: PrivateKey[] = [];
  for (const email of addresses(MOST))
    keys.push((await generateKey({ userIDs: [{ email }], format: 'object' })).privateKey);
  writeFileSync(path, keys.map((key) => key.armor()).join('\n'));
  await importFile(gateway, path);
  const binary = new TextEncoder().encode(textEntity(TEXT_ONLY_BYTES));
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
    mailTo.set(count, Buffer.from(withCrLf(lines.join('\n'))));
  }
  return (count, mails) => ({
    from: PARTNER,
    to: addresses(count),
    mail: mailTo.get(count) as Buffer,
    mails: Math.ceil(mails / 2),
    isIncoming: true,
    arrivesAs: DECRYPTED,
  });
}

async function importOpenPgpKeys({ gateway }: Testbed, path: string): Promise<void> {
  const keys: string[] = [];
  for (const email of partners(MOST)) keys.push((await generateKey({ userIDs: [{ email }] })).publicKey);
  writeFileSync(path, keys.join('\n'));
  await importFile(gateway, path);
}

async function rowFor(what: string, testbed: Testbed, kind: Kind): Promise<BenchRow> {
  await sendTraffic(testbed, kind(WARM_UP_RECIPIENTS, WARM_UP_MAILS));
  await sendTraffic(testbed, kind(MOST, 2)); // Each certificate is validated once, and parsed once by each worker.
  // In a single run, a pause for compilation or garbage collection can double the cost of so few messages.
  const costs: Costs = new Map();
  for (const [count, mails] of STEPS) {
    const cost = () => mailCost(`${count} recipients, ${what}`, testbed, kind(count, mails));
    costs.set(count, median(await inRounds(ROUNDS, cost)));
  }
  return slopeRow(`recipients, ${what}`, costs);
}

export async function bench(): Promise<BenchRow[]> {
  using ca = mailAuthority();
  await using testbed = await startScalingGateway();
  await importFile(testbed.gateway, ca.pathTo('ca.pem'));
  const rows = [
    await rowFor('passed on', testbed, trafficFrom(SENDER)),
    await rowFor('incoming, signed', testbed, incomingTraffic(ca)),
  ];
  const authority = await trustedAuthority(testbed.gateway);
  await addPartners(testbed.gateway, authority, 0, MOST);
  rows.push(await rowFor('S/MIME', testbed, trafficFrom(BY_SMIME)));
  rows.push(await rowFor('S/MIME, blind copies', testbed, bccTraffic));
  await importOpenPgpKeys(testbed, ca.pathTo('partners.asc'));
  rows.push(await rowFor('OpenPGP', testbed, trafficFrom(BY_OPENPGP)));
  rows.push(
    await rowFor('incoming S/MIME, a key each', testbed, await encryptedForEach(testbed, ca, authority)),
  );
  return [
    ...rows,
    await rowFor(
      'incoming OpenPGP, a key each',
      testbed,
      await openPgpForEach(testbed, ca.pathTo('people.asc')),
    ),
  ];
}

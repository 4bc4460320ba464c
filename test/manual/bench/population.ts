/**
 * Many senders and recipients, each with a real RSA-3072 key and a certificate of their own. Every key is the product of a
 * different pair from one pool of primes: worthless as a secret, but quick to make, and as costly to use as any other.
 */
import { createPrivateKey, generatePrime, type KeyObject } from 'node:crypto';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import {
  DAY,
  makeCertificate,
  type TestCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { importFile } from './bench-gateway.ts';
import { addCertificates } from './many-partners.ts';

const PRIME_BITS = 1536;
const EXPONENT = 65_537n;
const SENDERS_PER_FILE = 25;
const RECIPIENTS_PER_DOMAIN = 10;

export interface Population extends Disposable {
  readonly senders: readonly string[];
  readonly recipients: readonly string[];
  /** Has `ca.pem`, and `ADDRESS.pem` and `ADDRESS.key` for everybody. */
  readonly folder: string;
  /** Gives the gateway the CA, the senders' keys and everybody's certificates. */
  importInto(gateway: Gateway): Promise<void>;
}

async function newPrime(): Promise<bigint> {
  const prime = await new Promise<bigint>((resolve, reject) =>
    generatePrime(PRIME_BITS, { bigint: true }, (error, made) => (error ? reject(error) : resolve(made))),
  );
  return prime % EXPONENT === 1n ? newPrime() : prime;
}

/** The extended Euclidean algorithm. */
function inverse(value: bigint, modulus: bigint): bigint {
  let previous = { remainder: modulus, factor: 0n };
  let current = { remainder: value % modulus, factor: 1n };
  while (current.remainder > 1n) {
    const quotient = previous.remainder / current.remainder;
    const next = {
      remainder: previous.remainder - quotient * current.remainder,
      factor: previous.factor - quotient * current.factor,
    };
    previous = current;
    current = next;
  }
  return (current.factor + modulus) % modulus;
}

function toBase64Url(value: bigint): string {
  const hex = value.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex').toString('base64url');
}

function rsaKey(p: bigint, q: bigint): KeyObject {
  const d = inverse(EXPONENT, (p - 1n) * (q - 1n));
  const numbers = { n: p * q, e: EXPONENT, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) };
  const encoded = Object.entries(numbers).map(([name, value]) => [name, toBase64Url(value)]);
  return createPrivateKey({ format: 'jwk', key: { kty: 'RSA', ...Object.fromEntries(encoded) } });
}

async function rsaKeys(count: number): Promise<KeyObject[]> {
  const primes = await Promise.all(Array.from({ length: Math.ceil(Math.sqrt(2 * count)) + 1 }, newPrime));
  const pairs = primes.flatMap((p, i) => primes.slice(0, i).map((q) => ({ p, q })));
  return pairs.slice(0, count).map(({ p, q }) => rsaKey(p, q));
}

const certificatePem = ({ certificate }: TestCertificate): string =>
  `-----BEGIN CERTIFICATE-----\n${Buffer.from(certificate.der)
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----\n`;

const keyPem = ({ key }: TestCertificate): string => key.export({ type: 'pkcs8', format: 'pem' }).toString();

export async function population(senderCount: number, recipientCount: number): Promise<Population> {
  const senders = Array.from({ length: senderCount }, (_, n) => `user-${n}@example.org`);
  const domains = Math.ceil(recipientCount / RECIPIENTS_PER_DOMAIN);
  const recipients = Array.from(
    { length: recipientCount },
    (_, n) => `contact-${n}@partner-${n % domains}.example`,
  );
  const keys = await rsaKeys(senderCount + recipientCount);
  const validity = { notBefore: Date.now() - DAY, notAfter: Date.now() + 365 * DAY };
  const issuer = makeCertificate({ name: 'Bench CA', ca: true, usage: ['keyCertSign'], ...validity });
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-people-'));
  chmodSync(folder, 0o755); // The filter runs as nobody.
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    chmodSync(join(folder, name), 0o644);
    return join(folder, name);
  };
  const caFile = write('ca.pem', certificatePem(issuer));
  const people = [...senders, ...recipients].map((address, n) => {
    const person = makeCertificate({
      name: address,
      mail: [address],
      key: keys[n]!,
      usage: ['digitalSignature', 'keyEncipherment'],
      extendedUsage: [OID.emailProtection],
      issuer,
      ...validity,
    });
    write(`${address}.pem`, certificatePem(person));
    write(`${address}.key`, keyPem(person));
    return person;
  });
  return {
    senders,
    recipients,
    folder,
    async importInto(gateway) {
      await importFile(gateway, caFile);
      for (let n = 0; n < senderCount; n += SENDERS_PER_FILE) {
        const batch = people.slice(n, Math.min(n + SENDERS_PER_FILE, senderCount));
        const text = batch.map((person) => keyPem(person) + certificatePem(person)).join('');
        await importFile(gateway, write('senders.pem', text));
      }
      await addCertificates(gateway, senderCount, people.length, (n) => people[n]!.certificate);
    },
    [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }),
  };
}

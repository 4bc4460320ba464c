/**
 * The demo partner: an external user with an OpenPGP key and an S/MIME certificate from another organisation's CA. The
 * gateway never sees the private keys.
 *
 * They are created when the mailbox first starts, and again shortly before the certificate expires.
 */

import { createPrivateKey, createPublicKey, generateKeyPair, type KeyObject } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { PrivateKey } from 'openpgp';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { issueRoot } from '#node/formats/crypto/x509/issue-ca-certificate.ts';
import { issueMailCertificate } from '#node/formats/crypto/x509/issue-certificate.ts';
import { generateOpenPgpKeyPair, readOpenPgpSecret } from '#node/pki/keys/process/openpgp-keys.ts';
import { signWith } from '#node/pki/keys/process/private-operations.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { replaceStreamed } from '#node/platform/files/write-streamed.ts';
import {
  DEMO_PARTNER,
  DEMO_PARTNER_NAME,
  DEMO_PARTNER_PGP,
  demoCertificateFile,
  demoOpenPgpFile,
} from './demo-material.ts';

const VALIDITY_DAYS = 730;
const CA_VALIDITY_DAYS = 3653; // The CA certificate profile requires 8 to 25 years.
const RENEW_BEFORE_MS = 30 * DAY_MS;
const RSA_BITS = 2048; // The most common size among external users.

export interface DemoPartner {
  readonly smime: { readonly key: KeyObject; readonly certificate: X509Certificate };
  readonly openPgp: { readonly key: PrivateKey; readonly publicKey: Uint8Array };
}

export async function loadDemoPartner(layout: Layout, atMs: number): Promise<DemoPartner> {
  mkdirSync(layout.mailbox, { recursive: true, mode: FOLDER_MODE });
  if (!isCurrent(demoCertificateFile(layout), atMs)) await generatePartnerKeys(layout, atMs);
  const openPgp = await readOpenPgpSecret(readFileSync(openPgpSecretFile(layout)));
  return {
    smime: {
      key: createPrivateKey(readFileSync(smimeSecretFile(layout))),
      certificate: readCertificate(readFileSync(demoCertificateFile(layout))),
    },
    openPgp: { key: openPgp, publicKey: openPgp.toPublic().write() },
  };
}

const smimeSecretFile = (layout: Layout): string => join(layout.mailbox, 'smime-private.pem');
const openPgpSecretFile = (layout: Layout): string => join(layout.mailbox, 'openpgp-private.pgp');

function isCurrent(file: string, atMs: number): boolean {
  return existsSync(file) && readCertificate(readFileSync(file)).notAfterMs > atMs + RENEW_BEFORE_MS;
}

/** Writes the certificate last: its presence marks the set as complete. */
async function generatePartnerKeys(layout: Layout, atMs: number): Promise<void> {
  const openPgp = await generateOpenPgpKeyPair({
    userId: { name: DEMO_PARTNER_NAME, address: DEMO_PARTNER_PGP },
    algorithm: 'curve25519',
    expiresInSeconds: VALIDITY_DAYS * 86_400,
  });
  const { privateKey, publicKey } = await promisify(generateKeyPair)('rsa', { modulusLength: RSA_BITS });
  const certificate = await issuePartnerCertificate(publicKey, atMs);
  await replaceStreamed(openPgpSecretFile(layout), [openPgp.secretKey]);
  await replaceStreamed(demoOpenPgpFile(layout), [openPgp.publicKey]);
  const pem = privateKey.export({ format: 'pem', type: 'pkcs8' }) as string;
  await replaceStreamed(smimeSecretFile(layout), [Buffer.from(pem)]);
  await replaceStreamed(demoCertificateFile(layout), [certificate.der]);
}

/** Issues the certificate from a throwaway CA whose key is discarded. */
async function issuePartnerCertificate(publicKey: KeyObject, atMs: number): Promise<X509Certificate> {
  const { privateKey: caKey } = await promisify(generateKeyPair)('ec', { namedCurve: 'prime256v1' });
  const sign = (scheme: Parameters<typeof signWith>[1], tbs: Uint8Array): Promise<Uint8Array> =>
    signWith({ form: 'pkcs8', key: caKey }, scheme, tbs);
  const issuer = await issueRoot(
    {
      commonName: 'Partner Example Mail CA',
      organization: 'Partner Example',
      country: 'XX',
      publicKey: exportSpki(createPublicKey(caKey)),
      validityDays: CA_VALIDITY_DAYS,
      atMs,
    },
    sign,
  );
  return issueMailCertificate(
    {
      issuer,
      address: DEMO_PARTNER,
      publicKey: exportSpki(publicKey),
      usage: 'both',
      validityDays: VALIDITY_DAYS,
      atMs,
      crlUrl: 'http://ca.partner.example/mail.crl',
    },
    sign,
  );
}

const exportSpki = (key: KeyObject): Buffer => key.export({ format: 'der', type: 'spki' });

/**
 * In demo mode, imports the demo partner's certificate and OpenPGP key as if an operator had, so that the first test
 * message has a recipient to be encrypted to.
 *
 * The mailbox process, which starts earlier, creates them. If they do not appear in time, the gateway starts anyway and
 * imports them at its next start.
 */
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { describeKey } from '#node/formats/crypto/openpgp/lazy-keys.ts';
import { toPartnerKeyDetails } from '#node/formats/crypto/openpgp/partner-key-facts.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { demoCertificateFile, demoOpenPgpFile } from '#node/mail/demo/demo-material.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const WAIT_MS = 10_000; // Generating an RSA key takes a second on a slow machine.
const POLL_MS = 50;

type Ledger = Pick<LedgerPort, 'readStream' | 'append'>;

/** Returns false if the mailbox has not created them in time. Idempotent. */
export async function importDemoPartner(
  ledger: Ledger,
  layout: Layout,
  atMs: number,
  waitMs = WAIT_MS,
): Promise<boolean> {
  const deadlineMs = performance.now() + waitMs;
  while (!existsSync(demoCertificateFile(layout))) {
    if (performance.now() > deadlineMs) return false;
    await sleep(POLL_MS);
  }
  await importCertificate(ledger, readFileSync(demoCertificateFile(layout)), atMs);
  await importOpenPgpKey(ledger, readFileSync(demoOpenPgpFile(layout)), atMs);
  return true;
}

async function importCertificate(ledger: Ledger, file: Buffer, atMs: number): Promise<void> {
  const facts = toCertificateDetails(readCertificate(file), null);
  const stream = certificateStream(facts.sha256);
  if ((await ledger.readStream(stream)).length > 0) return;
  const command = {
    type: 'ImportCertificate' as const,
    ...facts,
    origin: 'operator' as const,
    keyKnownFor: [],
    at: atMs,
  };
  await execute(ledger, certificateDecider, stream, command, createMeta(facts.sha256, atMs));
}

async function importOpenPgpKey(ledger: Ledger, file: Buffer, atMs: number): Promise<void> {
  const key = await describeKey(file, atMs);
  const stream = partnerKeyStream(key.fingerprint);
  if ((await ledger.readStream(stream)).length > 0) return;
  const command = {
    type: 'ImportPartnerKey' as const,
    fingerprint: key.fingerprint,
    origin: 'operator' as const,
    ...toPartnerKeyDetails(key),
    at: atMs,
  };
  await execute(ledger, partnerKeyDecider, stream, command, createMeta(key.fingerprint, atMs));
}

function createMeta(fingerprint: string, atMs: number): CommandMeta {
  const requestId = `first-start|partner|${fingerprint}`;
  return { requestId, actor: 'system', reason: 'sample recipient for demo mode', atMs };
}

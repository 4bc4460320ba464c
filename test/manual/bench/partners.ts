/**
 * P24: a gateway with 100,000 external certificates. Measures startup, total memory, the pipeline's recipient lookup,
 * and search as you type.
 */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import { certificateFor } from '#node/pki/keyring/encryption-keys.ts';
import { validateClient } from '#node/pki/revocation/client.ts';
import { certificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { ledgerClient } from '#node/storage/ledger/client.ts';
import { feedModels } from '#node/storage/ledger/models-feed.ts';
import { ReadModels } from '#projections/read-models.ts';
import type { Gateway } from '../../support/gateway/run-gateway.ts';
import { until } from '../../support/gateway/until.ts';
import { type Made, make } from '../../support/node/formats/crypto/x509/made-certificate.ts';
import { benchGateway, processesOf, protectedBy } from './bench-gateway.ts';
import { type BenchRow, figureOf } from './bench-row.ts';
import { addressOfPartner, arrivalOf, partnerCertificate } from './many-partners.ts';

const PARTNERS = Number(process.env.SEALGATE_BENCH_PARTNERS ?? 100_000);
const BATCH = 100;
const BATCHES_AT_ONCE = 10;
const SETTLE_MS = 5000;
const KNOWN_MS = 300_000;
const LOOKUPS = 5000;
const SEARCHES = 50;

/** Proportional set size in MB, excluding files: LevelDB maps the log's files, and the kernel can evict them at any time. */
function memoryMb(gateway: Gateway): number {
  const sizes = [...processesOf(gateway).values()].map((pid) =>
    Number(/^Pss_Anon:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]),
  );
  return sizes.reduce((sum, kb) => sum + kb, 0) / 1000;
}

/** Seconds until it accepts mail and serves the admin UI, and its memory shortly afterwards. */
async function restarted(gateway: Gateway): Promise<{ seconds: number; mb: number }> {
  await gateway.stop();
  const from = performance.now();
  await gateway.start();
  await gateway.admin.query('certificates.list', { search: '' });
  const seconds = (performance.now() - from) / 1000;
  await wait(SETTLE_MS);
  return { seconds, mb: memoryMb(gateway) };
}

async function fill(gateway: Gateway, authority: Made, nowMs: number): Promise<void> {
  const ledger = ledgerClient(gateway.layout.ledgerSocket);
  const { sha256, der, notAfterMs: notAfter } = authority.certificate;
  const facts = { sha256, der: toBase64Url(der), subject: 'CN=Partners', notAfter };
  const anchor = encodeEvent(trustAnchorDecider, { type: 'TrustAnchorAdded', ...facts, at: nowMs });
  const by = { atMs: nowMs, actor: 'operator/bench', reason: 'bench' };
  await ledger.append([{ id: randomUUID(), stream: anchorStream(sha256), ...by, ...anchor }], 'any');
  for (let n = 0; n < PARTNERS; ) {
    const batches = Array.from({ length: BATCHES_AT_ONCE }, () =>
      Array.from({ length: BATCH }, () => arrivalOf(partnerCertificate(n++, authority, nowMs), nowMs)),
    );
    await Promise.all(batches.map((batch) => ledger.append(batch, 'any')));
  }
  ledger.close();
  const known = (): Promise<{ total: number }> => gateway.admin.query('certificates.list', { search: '' });
  await until(
    async () => (await known()).total >= PARTNERS,
    KNOWN_MS,
    () => 'the page does not know all partners',
  );
}

const percentile = (values: readonly number[], part: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length * part)]!;

/** Milliseconds per lookup. Each address is looked up for the first time, so nothing is cached. */
async function lookups(gateway: Gateway): Promise<number[]> {
  const ledger = ledgerClient(gateway.layout.ledgerSocket);
  const validate = validateClient(gateway.layout);
  const models = new ReadModels();
  const feed = await feedModels(ledger, models);
  const validator = certificateValidator(models, validate, Date.now);
  const took: number[] = [];
  for (let i = 0; i < LOOKUPS; i++) {
    const address = addressOfPartner((i * 7919) % PARTNERS);
    const from = performance.now();
    const { found, why } = await certificateFor(models, address, validator, Date.now());
    took.push(performance.now() - from);
    if (!found) throw new Error(`${address}: ${why}`);
  }
  await feed.stop();
  ledger.close();
  validate.close();
  return took;
}

/** Milliseconds per admin API response while an address is typed. */
async function searches({ admin }: Gateway): Promise<number[]> {
  const took: number[] = [];
  for (let i = 0; i < SEARCHES; i++) {
    const typed = addressOfPartner((i * 7919) % PARTNERS).slice(0, 12 + (i % 12));
    const from = performance.now();
    await admin.query('certificates.list', { search: typed });
    took.push(performance.now() - from);
  }
  return took;
}

export async function bench(): Promise<BenchRow[]> {
  const nowMs = Date.now();
  const authority = make({
    name: 'Partners',
    ca: true,
    usage: ['keyCertSign'],
    notBefore: 0,
    notAfter: nowMs * 2,
  });
  const gateway = await benchGateway(1, protectedBy('smime'));
  try {
    const empty = await restarted(gateway);
    await fill(gateway, authority, nowMs);
    const full = await restarted(gateway);
    const found = await lookups(gateway);
    const typed = await searches(gateway);
    const partners = `${PARTNERS} partners`;
    return [
      figureOf('P24', `${partners}: start of the gateway, more than without`, 's', [
        full.seconds - empty.seconds,
      ]),
      figureOf('P24', `${partners}: memory of all processes, more than without`, 'MB', [full.mb - empty.mb]),
      figureOf('P24', `${partners}: look-up of a recipient's certificate, p99`, 'ms', [
        percentile(found, 0.99),
      ]),
      figureOf('P24', `${partners}: answer to a search on the page, p95`, 'ms', [percentile(typed, 0.95)]),
    ];
  } finally {
    await gateway.remove();
  }
}

/**
 * The external certificate benchmark: a gateway with 100,000 external certificates. Measures startup, total memory, the
 * pipeline's recipient lookup, and search as you type.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { findEncryptionCertificate } from '#node/pki/keyring/encryption-keys.ts';
import { createValidateClient } from '#node/pki/revocation/client.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { ReadModels } from '#projections/read-models.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { benchGateway, NO_NEXT_HOP, protectedBy } from './bench-gateway.ts';
import { type BenchRow, figureRow, quantile } from './bench-row.ts';
import { addPartners, addressOfPartner, trustedAuthority } from './many-partners.ts';
import { gatewayMb } from './process-memory.ts';
import { scaled } from './scale.ts';
import { eachMs } from './stopwatch.ts';

const PARTNERS = scaled(100_000);
const SETTLE_MS = 5000;
const LOOKUPS = scaled(5000);
const SEARCHES = 50;

/** Seconds until it accepts mail and serves the admin UI, and its memory shortly afterwards. */
async function measureRestart(gateway: Gateway): Promise<{ seconds: number; mb: number }> {
  await gateway.stop();
  const from = performance.now();
  await gateway.start();
  await gateway.admin.query('certificates.list', { search: '' });
  const seconds = (performance.now() - from) / 1000;
  await wait(SETTLE_MS);
  return { seconds, mb: gatewayMb(gateway, 'Pss_Anon') };
}

/** Milliseconds per lookup. Each address is looked up for the first time, so nothing is cached. */
async function lookups(gateway: Gateway): Promise<number[]> {
  const ledger = createLedgerClient(gateway.layout.ledgerSocket);
  const validate = createValidateClient(gateway.layout);
  const models = new ReadModels();
  const feed = await subscribeReadModels(ledger, models);
  const validator = createCertificateValidator(models, validate, Date.now);
  const took = await eachMs(LOOKUPS, async (n) => {
    const address = addressOfPartner((n * 7919) % PARTNERS);
    const { found, reason } = await findEncryptionCertificate(models, address, validator, Date.now());
    if (!found) throw new Error(`${address}: ${reason}`);
  });
  await feed.stop();
  ledger.close();
  validate.close();
  return took;
}

/** Milliseconds per admin API response while an address is typed. */
const searches = ({ admin }: Gateway): Promise<number[]> =>
  eachMs(SEARCHES, (n) =>
    admin.query('certificates.list', {
      search: addressOfPartner((n * 7919) % PARTNERS).slice(0, 12 + (n % 12)),
    }),
  );

export async function bench(): Promise<BenchRow[]> {
  await using gateway = await benchGateway(NO_NEXT_HOP, protectedBy('smime'));
  const empty = await measureRestart(gateway);
  await addPartners(gateway, await trustedAuthority(gateway), 0, PARTNERS);
  const full = await measureRestart(gateway);
  const row = (what: string, unit: string, value: number): BenchRow =>
    figureRow('P24', `${PARTNERS.toLocaleString('en')} external users: ${what}`, unit, [value]);
  return [
    row('additional start-up time', 's', full.seconds - empty.seconds),
    row('additional memory, all processes', 'MB', full.mb - empty.mb),
    row("first lookup of a recipient's certificate, p99", 'ms', quantile(await lookups(gateway), 0.99)),
    row('search in the admin UI, p95', 'ms', quantile(await searches(gateway), 0.95)),
  ];
}

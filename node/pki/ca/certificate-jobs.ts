/** The built-in CA's background jobs: CRLs, renewals and bulk reissues. They run on one gateway at a time. */
import { randomUUID } from 'node:crypto';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CertificateAuthority } from './certificate-authority.ts';
import type { ExternalOrders } from './reissue-externally.ts';
import { createReissueStep } from './reissue-job.ts';
import { renewIntermediateCas, renewOpenPgpKeys, renewUserCertificates } from './renewal.ts';

const RENEW_MS = HOUR_MS; // CRLs are renewed days before they expire, so hourly is often enough.
const RENEW_CHECK_MS = 10_000;
const POLL_MS = 2_000; // Short, so that an operator who starts a reissue sees progress at once.

export interface CertificateJobOptions {
  readonly ports: { readonly ledger: LedgerPort; readonly keys: KeysPort };
  readonly certificateAuthority: CertificateAuthority;
  readonly models: ReadModels;
  readonly feed: ModelsFeed;
  readonly external: ExternalOrders;
  readonly node: string;
  readonly nowMs: () => number;
  /** Whether this gateway is the one that runs the job. */
  readonly isLeader: (job: string) => Promise<boolean>;
  readonly log: Log;
}

/** Returns a function that stops the jobs and resolves once they have finished. */
export function startCertificateJobs(options: CertificateJobOptions): () => Promise<void> {
  const { ports, isLeader, log } = options;
  const controller = new AbortController();
  const { signal } = controller;
  const wait = (ms: number): Promise<void> => pause(ms, signal);
  const step = createReissueStep({ ...options, ca: ports, ledger: ports.ledger, wait });

  let renewAtMs = performance.now() + RENEW_MS;

  /** A gateway that becomes the leader renews at once, because a CRL may have expired while there was none. */
  async function checkLeader(): Promise<boolean> {
    const isLeading = await isLeader('crl');
    if (!isLeading) renewAtMs = 0;
    return isLeading;
  }

  async function renewIfDue(): Promise<void> {
    if (performance.now() < renewAtMs || !(await checkLeader())) return;
    renewAtMs = performance.now() + RENEW_MS;
    await renew(options);
  }

  async function reissue(): Promise<void> {
    while (!signal.aborted && (await checkLeader())) {
      const hasMoreWork = await step();
      if (!hasMoreWork) return;
    }
  }

  const repeat = async (
    job: () => Promise<void>,
    intervalMs: number,
    failureMessage: string,
  ): Promise<void> => {
    while (!signal.aborted) {
      await wait(intervalMs);
      if (!signal.aborted)
        await job().catch((error: Error) => log.error({ error: error.message }, failureMessage));
    }
  };
  const running = [
    repeat(renewIfDue, RENEW_CHECK_MS, 'could not renew certificates, keys and CRLs'),
    repeat(reissue, POLL_MS, 'could not reissue certificates'),
  ];
  return async () => {
    controller.abort();
    await Promise.all(running);
  };
}

async function renew(options: CertificateJobOptions): Promise<void> {
  const { ports, certificateAuthority, models, node, nowMs, log } = options;
  const meta = { requestId: randomUUID(), actor: `node/${node}`, reason: 'renewal', atMs: nowMs() };
  await certificateAuthority.ensureCrl(meta); // First, so that no other failure lets a CRL expire.
  await renewIntermediateCas(ports, certificateAuthority, meta);
  await renewUserCertificates(ports, certificateAuthority, models, meta, (address, reason) =>
    log.warn({ address, why: reason }, 'certificate not renewed'),
  );
  await renewOpenPgpKeys(models, ports, { ...meta, requestId: randomUUID() }, (address, reason) =>
    log.warn({ address, why: reason }, 'OpenPGP key not renewed'),
  );
}

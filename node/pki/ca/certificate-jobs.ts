/**
 * What the own authority does by itself, on one gateway at a time: lists, renewals, certificates that are issued anew.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CertificateAuthority } from './certificate-authority.ts';
import { reissueStep } from './reissue-job.ts';
import { renewAuthorities, renewOpenPgpKeys, renewPeople } from './renewal.ts';

const RENEW_MS = 3_600_000; // Lists are renewed days before their end; an hour more or less does not matter.
const POLL_MS = 2_000; // Whoever begins a re-issue sees it move.

export interface CertificateJobOptions {
  readonly ports: { readonly ledger: LedgerPort; readonly keys: KeysPort };
  readonly authority: CertificateAuthority;
  readonly models: ReadModels;
  readonly feed: ModelsFeed;
  readonly node: string;
  readonly nowMs: () => number;
  /** Whether this gateway does it, of all that could. */
  readonly leads: (job: string) => Promise<boolean>;
  readonly log: Log;
}

/** Gives the function that stops them; it resolves when nothing is under way. */
export function startCertificateJobs(options: CertificateJobOptions): () => Promise<void> {
  const { ports, authority, models, node, nowMs, leads, log } = options;
  const stopped = new AbortController();
  const { signal } = stopped;
  const wait = (ms: number): Promise<void> => sleep(ms, undefined, { signal }).catch(() => {});
  const step = reissueStep({ ...options, ca: ports, ledger: ports.ledger, wait });

  async function renew(): Promise<void> {
    if (!(await leads('crl'))) return; // Another gateway does it.
    const meta: CommandMeta = {
      requestId: randomUUID(),
      actor: `node/${node}`,
      reason: 'renewal',
      atMs: nowMs(),
    };
    await renewAuthorities(ports, authority, meta);
    await authority.ensureCrl(meta);
    await renewPeople(ports, authority, models, meta, (address, why) =>
      log.warn({ address, why }, 'certificate not renewed'),
    );
    await renewOpenPgpKeys(models, ports, { ...meta, requestId: randomUUID() }, (address, why) =>
      log.warn({ address, why }, 'OpenPGP key not renewed'),
    );
  }

  async function reissue(): Promise<void> {
    while (!signal.aborted && (await leads('crl')) && (await step()));
  }

  const repeat = async (job: () => Promise<void>, everyMs: number, fault: string): Promise<void> => {
    while (!signal.aborted) {
      await wait(everyMs);
      if (!signal.aborted) await job().catch((error: Error) => log.error({ error: error.message }, fault));
    }
  };
  const running = [
    repeat(renew, RENEW_MS, 'could not renew certificates, keys and CRLs'),
    repeat(reissue, POLL_MS, 'could not reissue certificates'),
  ];
  return async () => {
    stopped.abort();
    await Promise.all(running);
  };
}

/**
 * Decrypts archived mail for e-discovery (docs/guides/decrypt-later.md).
 *
 * A second operator approves a job: whose keys are used, and the digest of every message. Nothing else is decrypted. Jobs are kept
 * in memory, so a restart ends them. This process only hashes the messages; `protect` parses them.
 */

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { getDomain } from '#domain/formats/address/address.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { recordDisclosure } from '#node/admin/audit/record-disclosure.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type {
  ArchivedMessageFacts,
  ArchiveJob,
  ArchiveResult,
} from '#node/mail/pipeline/contracts/archive-job.ts';
import { collectDecryptKeys, listUserAddresses } from '#node/mail/pipeline/requests/entitled-keys.ts';
import { type ArchiveClient, decryptInChunks } from '#node/mail/protect/port/archive-calls.ts';
import { DIGEST_BYTES, inputDigest, MESSAGE_BYTES_MAX, messageDigest } from './archive-limits.ts';

const IDLE_TIMEOUT_MS = HOUR_MS;
/** A soft limit: the message that takes a response beyond it is the last in that response. */
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;
/** Long enough for a process to restart, which must not cost the job its approval. */
const RETRIES_MAX = 30;
const RETRY_MS = 1000;

export interface EdiscoveryRequest {
  readonly custodians: readonly string[];
  readonly domainKeys: boolean;
  /** The requester's description of the input, such as file names. */
  readonly source: string;
  /** The SHA-256 digests of the messages, concatenated, in base64. */
  readonly digests: string;
}

export interface ArchivedMessageResult extends Omit<ArchivedMessageFacts, 'outcome'> {
  /** `not-approved`: the message is not among those that were approved. */
  readonly outcome: ArchivedMessageFacts['outcome'] | 'not-approved';
  /** The decrypted message; null if nothing was decrypted. */
  readonly base64: string | null;
}

interface Job extends Omit<ArchiveJob, 'archived'> {
  readonly startedBy: Actor;
  /** The digest of the whole set of messages. */
  readonly inputDigest: string;
  readonly digests: ReadonlySet<string>;
  readonly counts: Map<ArchivedMessageResult['outcome'], number>;
  /** The beginning of a message that is larger than one request. */
  readonly uploaded: Buffer[];
  usedAtMs: number;
}

/** A job belongs to the operator who began it, and ends after an hour without use. */
class OpenJobs {
  readonly #jobs = new Map<string, Job>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Returns the job's ID. */
  add(job: Omit<Job, 'counts' | 'uploaded' | 'usedAtMs'>): string {
    this.#dropIdle();
    const jobId = randomUUID();
    this.#jobs.set(jobId, { ...job, counts: new Map(), uploaded: [], usedAtMs: this.#nowMs() });
    return jobId;
  }

  require(jobId: string, { actor }: Actor): Job {
    this.#dropIdle();
    const job = this.#jobs.get(jobId);
    if (job?.startedBy.actor !== actor) throw new AdminRefusal('unknown', 'ediscovery.jobEnded');
    job.usedAtMs = this.#nowMs();
    return job;
  }

  delete(jobId: string): void {
    this.#jobs.delete(jobId);
  }

  #dropIdle(): void {
    for (const [id, { usedAtMs }] of this.#jobs)
      if (this.#nowMs() - usedAtMs > IDLE_TIMEOUT_MS) this.#jobs.delete(id);
  }
}

export function createEdiscoveryService(deps: ServiceDeps & { readonly archive: ArchiveClient }) {
  const jobs = new OpenJobs(() => deps.nowMs());
  const decryptLock = new Lock();

  async function decryptMessage(
    { digests, recipient, keys }: Job,
    archived: Buffer,
  ): Promise<ArchivedMessageResult> {
    if (!digests.has(messageDigest(archived)))
      return { outcome: 'not-approved', notes: ['changed since the job began'], base64: null };
    const { facts, decrypted } = await decryptLock.run(() =>
      decryptWithRetries(deps.archive, { archived, recipient, keys }),
    );
    return { ...facts, base64: decrypted && Buffer.from(decrypted).toString('base64') };
  }

  const recordExport = (procedure: string, details: string, actor: Actor): Promise<void> =>
    recordDisclosure(deps, { type: 'DataExported', what: procedure, about: details }, actor);

  return {
    async begin(
      { custodians, domainKeys, source, digests: encodedDigests }: EdiscoveryRequest,
      actor: Actor,
    ): Promise<{ jobId: string }> {
      const digests = parseDigests(Buffer.from(encodedDigests, 'base64'));
      const addresses = resolveCustodians(deps, { custodians, domainKeys });
      const input = inputDigest(digests);
      const about = {
        custodians: addresses.join(', '),
        ...(domainKeys && { domainKeys: [...new Set(addresses.map(getDomain))].join(', ') }),
        source,
        mails: String(digests.size),
        input,
      };
      return withApproval(deps, { kind: 'decrypt-archive', about }, actor, async () => {
        const keysText = `keys of ${about.custodians}${domainKeys ? ' and of their domains' : ''}`;
        await recordExport(
          'ediscovery.begin',
          `input ${input}; messages: ${digests.size}; ${keysText}`,
          actor,
        );
        const [recipient = ''] = addresses;
        const keys = findKeys(deps, addresses, { domainKeys });
        return { jobId: jobs.add({ startedBy: actor, inputDigest: input, digests, recipient, keys }) };
      });
    },

    /** Returns the results in order. If there are fewer than messages, the caller sends the others again. */
    async decrypt(
      { jobId, messages, continues }: { jobId: string; messages: readonly string[]; continues: boolean },
      actor: Actor,
    ): Promise<ArchivedMessageResult[]> {
      const job = jobs.require(jobId, actor);
      const results: ArchivedMessageResult[] = [];
      let responseBytes = 0;
      for (const base64 of messages) {
        job.uploaded.push(Buffer.from(base64, 'base64'));
        if (job.uploaded.reduce((sum, { length }) => sum + length, 0) > MESSAGE_BYTES_MAX) {
          job.uploaded.length = 0;
          throw new AdminRefusal('malformed', 'ediscovery.messageTooLarge');
        }
        if (continues) continue;
        const result = await decryptMessage(job, Buffer.concat(job.uploaded.splice(0)));
        results.push(result);
        job.counts.set(result.outcome, (job.counts.get(result.outcome) ?? 0) + 1);
        job.usedAtMs = deps.nowMs();
        responseBytes += result.base64?.length ?? 0;
        if (responseBytes > RESPONSE_BYTES_MAX) break;
      }
      return results;
    },

    async finish({ jobId }: { jobId: string }, actor: Actor): Promise<void> {
      const job = jobs.require(jobId, actor);
      jobs.delete(jobId);
      const counts = [...job.counts].map(([outcome, count]) => `${outcome}: ${count}`);
      await recordExport('ediscovery.finish', [`input ${job.inputDigest}`, ...counts].join('; '), {
        ...actor,
        reason: job.startedBy.reason,
      });
    },
  };
}

const findKeys = (
  { models }: ServiceDeps,
  addresses: readonly string[],
  { domainKeys }: Pick<EdiscoveryRequest, 'domainKeys'>,
) => collectDecryptKeys(models, addresses, domainKeys ? addresses : []);

/** Returns all addresses of the custodians, sorted. Throws if a custodian has no decryption key. */
function resolveCustodians(
  deps: ServiceDeps,
  { custodians, domainKeys }: Pick<EdiscoveryRequest, 'custodians' | 'domainKeys'>,
): string[] {
  const addresses = custodians.map(parseAddressInput).flatMap((custodian) => {
    const ownAddresses = listUserAddresses(deps.models, custodian);
    const { decryptCertificates, decryptOpenPgp } = findKeys(deps, ownAddresses, { domainKeys });
    if (decryptCertificates.length + decryptOpenPgp.length > 0) return ownAddresses;
    throw new AdminRefusal('unknown', domainKeys ? 'ediscovery.noKey' : 'ediscovery.noPersonalKey', {
      address: custodian,
    });
  });
  return [...new Set(addresses)].sort();
}

async function decryptWithRetries(archive: ArchiveClient, job: ArchiveJob): Promise<ArchiveResult> {
  for (let retries = 0; ; retries++) {
    try {
      return await decryptInChunks(archive, job, MESSAGE_BYTES_MAX);
    } catch (error) {
      const { code } = error as { code?: string };
      if (retries >= RETRIES_MAX || (code !== 'unavailable' && code !== 'disconnected'))
        throwRefusal(error as Error);
      await sleep(RETRY_MS);
    }
  }
}

function parseDigests(list: Buffer): Set<string> {
  if (list.length === 0 || list.length % DIGEST_BYTES !== 0)
    throw new AdminRefusal('malformed', 'ediscovery.notDigests');
  const digests = new Set<string>();
  for (let offset = 0; offset < list.length; offset += DIGEST_BYTES)
    digests.add(list.toString('hex', offset, offset + DIGEST_BYTES));
  return digests;
}

/**
 * Runs a bulk reissue (`domain/pki/certificates/reissue.ts`) on one gateway at a time.
 *
 * No local state is needed to resume: after a restart or on another gateway, the job continues with the users who have
 * no new certificate. Each user gets ATTEMPTS_MAX attempts before being listed in the report as failed.
 * An external CA gets one order for each user, and the reissue lasts until it has responded to all of them.
 */

import { randomUUID } from 'node:crypto';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  REISSUE_STREAM,
  type Reissue,
  type ReissueCommand,
  type ReissueFailure,
  reissueDecider,
} from '#domain/pki/certificates/reissue.ts';
import { listSmimeKeys, type SmimeKeys } from '#domain/users/user.ts';
import { type CommandMeta, execute, loadState } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import {
  certificatesToRevoke,
  orderedCertificatesToRevoke,
  usersToReissue,
} from '#projections/reissue-work.ts';
import type { EnrolledUser } from '#projections/users.ts';
import type { CaPorts } from './ca-ports.ts';
import type { CertificateAuthority } from './certificate-authority.ts';
import { listUsersWithOldCertificates } from './certified-keys.ts';
import { issuedAt } from './key-status.ts';
import {
  type ExternalOrders,
  placeReissueOrder,
  planRoutes,
  type ReissueRoute,
} from './reissue-externally.ts';
import { revokeMany } from './revoke-certificate.ts';

const BATCH_SIZE = 8; // A pause takes effect between batches. Large enough to keep the key generation pool busy.
const ATTEMPTS_MAX = 3;
const REPORTED_FAILURES_MAX = 200; // One page for an operator; the rest are only counted.
const REVOKE_BATCH_SIZE = 990; // Ten appends.
const IMPORTED_IN_USE = 'an imported certificate is still in use; replace or revoke it';

export interface ReissuePorts {
  readonly ca: CaPorts;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
  readonly certificateAuthority: Pick<CertificateAuthority, 'enrol' | 'ensureCrl'>;
  readonly models: ReadModels;
  readonly external: ExternalOrders;
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly node: string;
  readonly nowMs: () => number;
  /** Resolves after the delay, or when the process stops. */
  readonly wait: (ms: number) => Promise<void>;
}

type RunningReissue = Extract<Reissue, { status: 'running' }>;

const certificateIds = (smime: SmimeKeys | null): string[] =>
  smime ? listSmimeKeys(smime).map(({ certificate }) => certificate) : [];

/** The returned function performs one unit of work, and returns false if there is nothing to do now. */
export function createReissueStep(ports: ReissuePorts): () => Promise<boolean> {
  const job = new ReissueJob(ports);
  return () => job.step();
}

class ReissueJob {
  readonly #ports: ReissuePorts;
  /** Failed attempts in the current reissue, by address. */
  readonly #attempts = new Map<string, { count: number; reason: string }>();
  #startedAt = 0;

  constructor(ports: ReissuePorts) {
    this.#ports = ports;
  }

  /** Performs one unit of work. Returns false if there is nothing to do now. */
  async step(): Promise<boolean> {
    const { ledger, models } = this.#ports;
    const reissue = await loadState(ledger, reissueDecider, REISSUE_STREAM);
    if (reissue.status !== 'running') return false;
    if (this.#startedAt !== reissue.begunAt) this.#attempts.clear();
    this.#startedAt = reissue.begunAt;
    await this.#waitForModels();
    const { plan, people } = reissue;
    const pending = [...usersToReissue(models, plan.scope, this.#startedAt, issuedAt)];
    const remaining = this.#dropFailed(await planRoutes(this.#ports.external, pending, this.#startedAt));
    if (remaining.length > 0) return this.#issueNext(reissue, remaining, people - pending.length);
    if (plan.revoke !== 'never' && (await this.#revokeOldCertificates(reissue, pending))) return true;
    await this.#end(reissue);
    return false;
  }

  /** Keeps the routes of users who have attempts left. A failed route uses up all of them. */
  #dropFailed(routes: readonly ReissueRoute[]): ReissueRoute[] {
    for (const route of routes)
      if (route.kind === 'failed')
        this.#attempts.set(route.user.address, { count: ATTEMPTS_MAX, reason: route.reason });
    return routes.filter(({ user }) => (this.#attempts.get(user.address)?.count ?? 0) < ATTEMPTS_MAX);
  }

  /** Issues the next batch, or pauses once the first stage is complete. Returns false if nothing was attempted. */
  async #issueNext(
    reissue: RunningReissue,
    remaining: readonly ReissueRoute[],
    doneCount: number,
  ): Promise<boolean> {
    const firstStageSize = reissue.plan.first ?? 0;
    if (!reissue.isFirstStageDone && doneCount >= firstStageSize) {
      await this.#submit({ type: 'PauseReissue', after: 'first-stage', at: this.#ports.nowMs() });
      return false;
    }
    const startedCount = doneCount + remaining.filter(({ kind }) => kind === 'ordered').length;
    const batchLimit = reissue.isFirstStageDone
      ? BATCH_SIZE
      : Math.min(BATCH_SIZE, firstStageSize - startedCount);
    const ready = remaining.filter(({ kind }) => kind === 'built-in' || kind === 'order');
    const batch = ready.slice(0, Math.max(0, batchLimit));
    await this.#issueBatch(reissue, batch);
    return batch.length > 0;
  }

  /** Publishes the CRLs and records the report. */
  async #end({ plan, people }: RunningReissue): Promise<void> {
    const { certificateAuthority, models } = this.#ports;
    await certificateAuthority.ensureCrl(this.#createMeta());
    const failed = listUsersWithOldCertificates(models, plan.scope, this.#startedAt, this.#ports.nowMs()).map(
      ({ address }): ReissueFailure => ({
        address,
        why: this.#attempts.get(address)?.reason ?? IMPORTED_IN_USE,
      }),
    );
    const done = Math.max(0, people - failed.length);
    const reported = failed.slice(0, REPORTED_FAILURES_MAX);
    await this.#submit({
      type: 'EndReissue',
      done,
      failed: reported,
      cancelled: false,
      at: this.#ports.nowMs(),
    });
  }

  async #issueBatch({ plan }: RunningReissue, batch: readonly ReissueRoute[]): Promise<void> {
    const startMs = this.#ports.nowMs();
    const before = new Map(batch.map(({ user: { address, smime } }) => [address, smime]));
    await Promise.all(
      batch.map(async (route) => {
        if (route.kind === 'built-in') await this.#issueFromBuiltInCa(plan, route);
      }),
    );
    for (const route of batch)
      if (route.kind === 'order')
        await this.#recordAttempt(
          route.user.address,
          placeReissueOrder(this.#ports.external, route, this.#startedAt, this.#createMeta()),
        );
    if (plan.revoke === 'at-once') await this.#revokeReplacedCertificates(plan, before);
    if (plan.perMinute === null) return;
    await this.#ports.wait(
      Math.max(0, (batch.length * MINUTE_MS) / plan.perMinute - (this.#ports.nowMs() - startMs)),
    );
  }

  async #issueFromBuiltInCa(
    plan: RunningReissue['plan'],
    route: Extract<ReissueRoute, { kind: 'built-in' }>,
  ): Promise<void> {
    const { certificateAuthority } = this.#ports;
    const { user, keepExternalCertificate } = route;
    const { address, name } = user;
    const reissue = {
      before: this.#startedAt,
      keepKeys: plan.keepKeys && !keepExternalCertificate,
      keepExternalCertificate,
    };
    const enrolled = certificateAuthority.enrol(
      { address, name, isOnDemand: true, reissue },
      this.#createMeta(),
    );
    await this.#recordAttempt(
      address,
      enrolled.then((result) => (result.kind === 'done' ? null : result.refusal)),
    );
  }

  /** `outcome` resolves to the reason for a failure, or to null. */
  async #recordAttempt(address: string, outcome: Promise<string | null>): Promise<void> {
    const reason = await outcome.catch((error: Error) => error.message);
    if (reason === null) this.#attempts.delete(address);
    else this.#attempts.set(address, { count: (this.#attempts.get(address)?.count ?? 0) + 1, reason });
  }

  /** `before` holds the keys that each user had before this batch, by address. */
  async #revokeReplacedCertificates(
    plan: RunningReissue['plan'],
    before: ReadonlyMap<string, SmimeKeys | null>,
  ): Promise<void> {
    const { models } = this.#ports;
    await this.#waitForModels();
    // A certificate that an external CA replaces later is revoked at the end.
    const old = [...before].flatMap(([address, smime]) => {
      const inUse = certificateIds(models.users.findEnrolled(address)?.smime ?? smime);
      const ordered = models.externalIssuing.findLatestCertificate(address);
      if (ordered && ordered.at >= this.#startedAt) inUse.push(ordered.sha256);
      return certificateIds(smime).filter((sha256) => !inUse.includes(sha256));
    });
    const certificates = [...new Set(old)].flatMap((sha256) => models.certificates.get(sha256) ?? []);
    const unrevoked = certificates.filter(({ status }) => status === 'known');
    await revokeMany(this.#ports.ca, unrevoked, plan.reason, this.#createMeta());
  }

  /** Skips users who got no new certificate, since partners still need the old one. Returns true if there may be more. */
  async #revokeOldCertificates({ plan }: RunningReissue, failed: readonly EnrolledUser[]): Promise<boolean> {
    const { models } = this.#ports;
    const skipped = new Set(failed.map(({ address }) => address));
    const old = [
      ...certificatesToRevoke(models, plan.scope, this.#startedAt, this.#ports.nowMs(), issuedAt),
      ...orderedCertificatesToRevoke(models, plan.scope, this.#startedAt, this.#ports.nowMs()),
    ].filter(({ facts }) => !facts.addresses.some((address) => skipped.has(address)));
    await revokeMany(this.#ports.ca, old.slice(0, REVOKE_BATCH_SIZE), plan.reason, this.#createMeta());
    return old.length > 0;
  }

  async #waitForModels(): Promise<void> {
    const { feed, ledger } = this.#ports;
    await feed.waitForPosition((await ledger.head()).position);
  }

  async #submit(command: ReissueCommand): Promise<void> {
    await execute(this.#ports.ledger, reissueDecider, REISSUE_STREAM, command, this.#createMeta());
  }

  #createMeta(): CommandMeta {
    const { node, nowMs } = this.#ports;
    return {
      requestId: randomUUID(),
      actor: `node/${node}`,
      reason: 'bulk certificate reissue',
      atMs: nowMs(),
    };
  }
}

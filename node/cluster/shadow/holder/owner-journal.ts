/**
 * A holder's records of another gateway's messages: their progress and who adopted them. A holder is a gateway that
 * stores the second copy of a message accepted by another one, its owner. The epoch increases each time a spool is
 * taken over or handed back.
 *
 * They are stored as line files in the owner's directory and are durable before any response:
 * - `progress.jsonl`, so that an adopter skips recipients who already have the message;
 * - `adopted.jsonl`: this gateway's adoptions, its grants to other holders while it was the claimant, and the claimants
 *   before it. From this a returning owner learns which messages it no longer owns.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { SyncedLines } from '#node/platform/files/synced-lines.ts';
import { mergeProgress, sanitiseProgress } from '../protocol/progress.ts';
import { type Progress, progressSchema } from '../protocol/shadow-protocol.ts';

const STALE_LINES_MAX = 10_000; // The file is compacted beyond this, at a few megabytes.
/** As `since`, it selects the adoptions of every epoch. */
export const BEFORE_ALL_EPOCHS = -1;

const adoptionSchema = z.union([
  /** `to` adopted the message under the claim that raised the owner's spool to `epoch`. */
  z.object({ id: z.string(), epoch: z.number(), to: z.string(), unclaimed: z.boolean().optional() }),
  /** The owner asks for adoptions without a claim, which earlier releases do not. */
  z.object({ checks: z.literal(true) }),
  /** Before this claim the spool was held by `before`, which failed too. */
  z.object({ claim: z.number(), before: z.string() }),
  /** The message belongs to the owner again, whoever had adopted it. */
  z.object({ back: z.string() }),
]);

interface AdoptionRecord {
  readonly epoch: number;
  readonly to: string;
  readonly unclaimed?: boolean | undefined;
}

export class OwnerJournal {
  readonly #progressFile: SyncedLines;
  readonly #adoptedFile: SyncedLines;
  readonly #progress = new Map<string, Progress>();
  readonly #adopted = new Map<string, AdoptionRecord>();
  readonly #previousClaimants = new Map<number, string>();
  readonly #unclaimed = new Set<string>();
  #ownerSupportsUnclaimed = false;
  #lineCount = 0;
  #pendingWrite: Promise<void> = Promise.resolve();
  #compacting: Promise<void> = Promise.resolve();
  #isCompacting = false;
  /** The messages that had progress but no copy at the last sweep. */
  #withoutCopy = new Set<string>();

  constructor(folder: string) {
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    this.#progressFile = new SyncedLines(join(folder, 'progress.jsonl'));
    this.#adoptedFile = new SyncedLines(join(folder, 'adopted.jsonl'));
    for (const line of this.#progressFile.read()) {
      const progress = progressSchema.safeParse(line);
      this.#lineCount += 1;
      if (progress.success) this.#progress.set(progress.data.spoolId, sanitiseProgress(progress.data));
    }
    for (const line of this.#adoptedFile.read()) {
      const record = adoptionSchema.safeParse(line);
      if (!record.success) continue;
      if ('claim' in record.data) this.#previousClaimants.set(record.data.claim, record.data.before);
      else if ('checks' in record.data) this.#ownerSupportsUnclaimed = true;
      else if ('back' in record.data) this.#setAdoption(record.data.back, undefined);
      else this.#setAdoption(record.data.id, record.data);
    }
  }

  #setAdoption(id: string, record: AdoptionRecord | undefined): void {
    if (record) this.#adopted.set(id, record);
    else this.#adopted.delete(id);
    if (record?.unclaimed) this.#unclaimed.add(id);
    else this.#unclaimed.delete(id);
  }

  /** Messages adopted without a claim, about which the owner has not decided yet (standby-takeover.ts). */
  get unclaimed(): ReadonlySet<string> {
    return this.#unclaimed;
  }

  /** Whether the owner asks for unclaimed adoptions, which earlier releases do not. */
  get ownerSupportsUnclaimed(): boolean {
    return this.#ownerSupportsUnclaimed;
  }

  async recordOwnerSupport(): Promise<void> {
    if (this.#ownerSupportsUnclaimed) return;
    await this.#adoptedFile.append({ checks: true });
    this.#ownerSupportsUnclaimed = true;
  }

  /** Like `recordAdopted`. No epoch has begun for these adoptions, so a returning owner's query does not find them. */
  recordUnclaimed(ids: readonly string[], to: string): Promise<void> {
    const unrecorded = ids.filter((id) => !this.#adopted.has(id));
    return this.#record(unrecorded, { epoch: 0, to, unclaimed: true });
  }

  /** The owner has given up these unclaimed messages, as if it had handed them over under `epoch`. */
  async recordKept(ids: readonly string[], epoch: number, to: string): Promise<void> {
    if (ids.length === 0) return;
    const record = { epoch, to };
    await this.#adoptedFile.append(...ids.map((id) => ({ id, ...record })));
    for (const id of ids) this.#setAdoption(id, record);
  }

  getProgress(spoolId: string): Progress | null {
    return this.#progress.get(spoolId) ?? null;
  }

  /** An unclaimed message keeps the progress with which it was adopted, which shows who has changed a hold since. */
  async addProgress(progress: readonly Progress[]): Promise<void> {
    await this.#compacting;
    const merged = progress
      .filter(({ spoolId }) => !this.#unclaimed.has(spoolId))
      .map((entry) => mergeProgress(this.#progress.get(entry.spoolId), sanitiseProgress(entry)));
    if (merged.length === 0) return;
    for (const entry of merged) this.#progress.set(entry.spoolId, entry);
    this.#lineCount += merged.length;
    await this.#progressFile.append(...merged);
  }

  /** Drops the progress of finished or adopted messages, unless they are still unclaimed. */
  forgetProgress(ids: readonly string[]): void {
    for (const id of ids) if (!this.#unclaimed.has(id)) this.#progress.delete(id);
    if (this.#lineCount - this.#progress.size > STALE_LINES_MAX) this.#compact();
  }

  /**
   * Removes the recipients of finished messages from the disk, where an erasure would not find them. Progress without a
   * copy is kept until the next sweep, because it may have arrived before the copy.
   */
  sweep(hasCopy: (spoolId: string) => boolean): void {
    const withoutCopy = new Set([...this.#progress.keys()].filter((id) => !hasCopy(id)));
    this.forgetProgress([...withoutCopy.intersection(this.#withoutCopy)]);
    this.#withoutCopy = withoutCopy;
    if (this.#lineCount > this.#progress.size) this.#compact();
  }

  #compact(): void {
    if (this.#isCompacting) return;
    const stale = this.#lineCount - this.#progress.size;
    this.#isCompacting = true;
    this.#lineCount -= stale;
    this.#compacting = this.#progressFile.rewrite([...this.#progress.values()]);
    void this.#compacting
      .catch(() => (this.#lineCount += stale)) // The error surfaces in `addProgress`, until the next sweep succeeds.
      .finally(() => (this.#isCompacting = false));
  }

  /** The gateway that adopted the message in an epoch after `since`, as far as this gateway decided it. */
  getAdopter(id: string, since = BEFORE_ALL_EPOCHS): string | null {
    const record = this.#adopted.get(id);
    return record && record.epoch > since ? record.to : null;
  }

  /** The owner has the message again. Durable when it resolves. */
  async recordReturned(id: string): Promise<void> {
    const record = this.#adopted.get(id);
    if (!record) return;
    this.#setAdoption(id, undefined);
    await this.#adoptedFile.append({ back: id }).catch((error) => {
      if (!this.#adopted.has(id)) this.#setAdoption(id, record);
      throw error;
    });
  }

  /** Those of `ids` that were adopted under a claim later than `since`. */
  adoptedSince(since: number, ids: readonly string[]): string[] {
    return ids.filter((id) => (this.#adopted.get(id)?.epoch ?? 0) > since);
  }

  /**
   * The first adopter of a message keeps it. The record takes effect immediately, so that nobody else is granted the
   * message, and is durable with all earlier records once resolved. Adoptions up to epoch `since` are obsolete, because
   * the owner had the message after them.
   */
  recordAdopted(ids: readonly string[], epoch: number, to: string, since = BEFORE_ALL_EPOCHS): Promise<void> {
    const unrecorded = ids.filter((id) => this.getAdopter(id, since) === null && !this.#unclaimed.has(id));
    return this.#record(unrecorded, { epoch, to });
  }

  async #record(ids: readonly string[], record: AdoptionRecord): Promise<void> {
    if (ids.length > 0) {
      for (const id of ids) this.#setAdoption(id, record);
      const write = this.#adoptedFile.append(...ids.map((id) => ({ id, ...record }))).catch((error) => {
        for (const id of ids) this.#setAdoption(id, undefined);
        if (this.#pendingWrite === write) this.#pendingWrite = Promise.resolve();
        throw error;
      });
      this.#pendingWrite = write;
    }
    await this.#pendingWrite;
  }

  async recordClaim(epoch: number, previousClaimant: string): Promise<void> {
    if (this.#previousClaimants.get(epoch) === previousClaimant) return; // A retry.
    await this.#adoptedFile.append({ claim: epoch, before: previousClaimant });
    this.#previousClaimants.set(epoch, previousClaimant);
  }

  /** The claimants that preceded our own claims, after epoch `since`. */
  claimantsSince(since: number): string[] {
    return [...this.#previousClaimants].flatMap(([epoch, previousClaimant]) =>
      epoch > since + 1 ? [previousClaimant] : [],
    );
  }

  async close(): Promise<void> {
    await this.#compacting.catch(() => {});
    await this.#progressFile.close();
    await this.#adoptedFile.close();
  }
}

/**
 * The quarantine folder. `<holdId>.sgf` is the message, sealed like the spool; `<holdId>.json` has what an operator may
 * see; `<holdId>.release` requests its return to the pipeline.
 *
 * Only `protect` quarantines and releases, so that a message in progress is never overwritten; other processes request
 * a release. A released message is spooled again under its original spool id, and the rules are applied again.
 * Separately quarantined parts of a message share that id and are released one at a time.
 */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { PdfWait } from '#domain/mail/stages.ts';
import type { RuleFinding } from '#domain/policy/content-facts.ts';
import type { Method } from '#domain/policy/facts.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { cacheWhileUnchanged } from '#node/platform/files/while-unchanged.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { SPOOL_FILE_SUFFIX, spoolIdOfFile } from './spool-id.ts';

/** What the CLI and the admin UI show of a quarantined message. A storage format. */
export interface HeldMail {
  readonly v: 1;
  readonly holdId: string;
  readonly spoolId: string;
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly sizeBytes: number;
  readonly reason: string;
  readonly heldAtMs: number;
  /** Released automatically when one of these methods becomes possible for a recipient. If absent, only released by hand. */
  readonly waitsFor?: readonly Method[];
  /** For a PDF: released automatically once its password exists. */
  readonly pdfWait?: PdfWait;
  /** The organisation whose rules applied. Absent if none did, or if an earlier version quarantined it. */
  readonly organisation?: string;
  /** The rule whose `hold` action applied. Absent if it waits for something else, or if an earlier version quarantined it. */
  readonly rule?: string;
  /** What content rules found. Absent if nothing that they found bears on the decision. */
  readonly findings?: readonly RuleFinding[];
}

/** An operator's options for a release. */
export interface ReleaseRequest {
  /** A rule to skip for this message. */
  readonly pastRule: string | null;
  /** If set, the message is bounced instead. */
  readonly sendBack?: SpoolHeader['sendBack'];
}

/** The reason shown for a message whose header marks it to be bounced. */
export const BEING_RETURNED = 'being returned';

/** The reason of a message that an operator has stopped before it was processed. */
export const STOPPED = 'stopped by an administrator';

type Holds = Pick<Layout, 'spoolHold'>;
type HoldFolder = Holds & Pick<Layout, 'spoolReady'>;

const DIGEST_CHARS = 12; // 48 bits distinguish the parts of a message.
/** Followed by a number, this replaces the digest for an unreadable file, whose recipients are unknown. */
const DAMAGED = '0'.repeat(DIGEST_CHARS - 1);
const DAMAGED_PARTS_MAX = 9; // Per message. More than one takes a disk that fails repeatedly.
const HOLD_ID = /^(?<spoolId>[A-Za-z0-9.-]+)\.[0-9a-f]{12}$/;
const RELEASE_SUFFIX = '.release';

export const heldFileOf = (layout: HoldFolder, holdId: string): string =>
  join(layout.spoolHold, `${holdId}${SPOOL_FILE_SUFFIX}`);
const sidecarOf = (layout: Holds, holdId: string): string => join(layout.spoolHold, `${holdId}.json`);
const releaseFileOf = (layout: Holds, holdId: string): string =>
  join(layout.spoolHold, `${holdId}${RELEASE_SUFFIX}`);

/** The id is determined by the message and its recipients. */
export function holdIdOf(spoolId: string, recipients: readonly string[]): string {
  const digest = createHash('sha256').update(recipients.join('\n')).digest('hex');
  return `${spoolId}.${digest.slice(0, DIGEST_CHARS)}`;
}

/** An unused id for an unreadable file. */
export function damagedHoldId(layout: HoldFolder, spoolId: string): string {
  for (let part = 0; part <= DAMAGED_PARTS_MAX; part++) {
    const holdId = `${spoolId}.${DAMAGED}${part}`;
    if (!existsSync(heldFileOf(layout, holdId))) return holdId;
  }
  throw new Error(`${spoolId}: too many damaged parts are held`);
}

export const isDamaged = (holdId: string): boolean => holdId.slice(-DIGEST_CHARS, -1) === DAMAGED;

interface Hold {
  readonly holdId: string;
  readonly spoolId: string;
  /** Null if the sidecar was lost, which loses the metadata but not the message. */
  readonly held: HeldMail | null;
}

const allHolds = cacheWhileUnchanged(
  (spoolHold): readonly Hold[] =>
    holdsIn({ spoolHold }).map((hold) => ({ ...hold, held: sidecar({ spoolHold }, hold.holdId) })),
  (holds) => holds.every(({ held }) => held !== null),
);

/** All quarantined messages. */
export const heldMails = (layout: HoldFolder): readonly Hold[] => allHolds(layout.spoolHold);

function holdsIn(layout: Holds): { holdId: string; spoolId: string }[] {
  return namesIn(layout).flatMap((name) => {
    if (!name.endsWith(SPOOL_FILE_SUFFIX)) return [];
    const holdId = name.slice(0, -SPOOL_FILE_SUFFIX.length);
    const spoolId = spoolIdOfHold(holdId);
    return spoolId === null ? [] : [{ holdId, spoolId }];
  });
}

/** Returns null if no such message is quarantined. */
export function heldMail(layout: HoldFolder, holdId: string): Hold | null {
  const spoolId = spoolIdOfHold(holdId);
  return spoolId !== null && isHeld(layout, holdId)
    ? { holdId, spoolId, held: sidecar(layout, holdId) }
    : null;
}

const allRequested = cacheWhileUnchanged((spoolHold): readonly string[] =>
  namesIn({ spoolHold })
    .filter((name) => name.endsWith(RELEASE_SUFFIX))
    .map((name) => name.slice(0, -RELEASE_SUFFIX.length)),
);

/** The ids with a pending release request. */
export const requestedReleases = (layout: HoldFolder): readonly string[] => allRequested(layout.spoolHold);

/** Durable on return. Returns false if no such message is quarantined. The id is validated before it is used in a path. */
export function requestRelease(layout: HoldFolder, holdId: string, request: ReleaseRequest): boolean {
  if (!isHeld(layout, holdId)) return false;
  writeDurable(releaseFileOf(layout, holdId), JSON.stringify(request));
  return true;
}

/** True from `requestRelease` until the pipeline has processed the message again, or `protect` has given the request up. */
export function isBeingReleased(layout: HoldFolder, holdId: string): boolean {
  const spooled = join(layout.spoolReady, `${spoolIdOfHold(holdId)}${SPOOL_FILE_SUFFIX}`);
  if (existsSync(releaseFileOf(layout, holdId))) return true;
  // In the order of `releaseHeld`, so that a message is not missed between two of its steps.
  return (isHeld(layout, holdId) && !existsSync(sidecarOf(layout, holdId))) || existsSync(spooled);
}

export function readReleaseRequest(layout: HoldFolder, holdId: string): ReleaseRequest {
  const text = readFileSync(releaseFileOf(layout, holdId), 'utf8');
  return text === '' ? { pastRule: null } : (JSON.parse(text) as ReleaseRequest); // Earlier versions wrote an empty file.
}

export function cancelRelease(layout: HoldFolder, holdId: string): void {
  rmSync(releaseFileOf(layout, holdId), { force: true });
}

/**
 * Deletes a message permanently. Returns false if it is not quarantined, or is being released (`protect` may be
 * rewriting its file).
 */
export function dropHeld(layout: HoldFolder, holdId: string): boolean {
  if (!isHeld(layout, holdId) || existsSync(releaseFileOf(layout, holdId))) return false;
  try {
    unlinkSync(heldFileOf(layout, holdId));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false; // Released at this very moment.
    throw error;
  }
  remove(layout, holdId);
  return true;
}

/** For `protect` only. Durable on return. `busy` means that another part of the message is in progress; retry later. */
export function releaseHeld(layout: HoldFolder, holdId: string): 'released' | 'busy' | 'gone' {
  const requestFile = releaseFileOf(layout, holdId);
  const spoolId = spoolIdOfHold(holdId);
  if (spoolId === null || !isHeld(layout, holdId)) {
    rmSync(requestFile, { force: true });
    return 'gone';
  }
  const target = join(layout.spoolReady, `${spoolId}${SPOOL_FILE_SUFFIX}`);
  if (existsSync(target)) return 'busy';
  // Remove the sidecar first, since the message may be quarantined again at once with a new one. A crash here leaves a
  // message without a sidecar, which is released at the next start.
  rmSync(sidecarOf(layout, holdId), { force: true });
  rmSync(requestFile, { force: true });
  renameSync(heldFileOf(layout, holdId), target);
  syncFolder(layout.spoolReady);
  syncFolder(layout.spoolHold);
  return 'released';
}

/**
 * Removes what an earlier attempt at this spooled message quarantined and this one does not, which would otherwise be
 * sent twice. `recipients` are all those of this attempt; parts quarantined separately before it have different ones.
 */
export function dropStaleHolds(
  layout: HoldFolder,
  spoolId: string,
  recipients: readonly string[],
  currentHoldIds: ReadonlySet<string>,
): void {
  const tried = new Set(recipients);
  for (const { holdId, spoolId: holdSpoolId } of holdsIn(layout)) {
    if (holdSpoolId !== spoolId || currentHoldIds.has(holdId)) continue;
    if (sidecar(layout, holdId)?.recipients.every((address) => tried.has(address))) remove(layout, holdId);
  }
}

function remove(layout: HoldFolder, holdId: string): void {
  rmSync(heldFileOf(layout, holdId), { force: true });
  rmSync(sidecarOf(layout, holdId), { force: true });
  syncFolder(layout.spoolHold);
}

/** Whether the text is a valid hold id, and so not a path. */
export const isHoldId = (text: string): boolean => spoolIdOfHold(text) !== null;

function spoolIdOfHold(holdId: string): string | null {
  const spoolId = HOLD_ID.exec(holdId)?.groups?.spoolId ?? '';
  return spoolIdOfFile(`${spoolId}${SPOOL_FILE_SUFFIX}`);
}

function isHeld(layout: HoldFolder, holdId: string): boolean {
  return spoolIdOfHold(holdId) !== null && existsSync(heldFileOf(layout, holdId));
}

function namesIn({ spoolHold }: Holds): string[] {
  return existsSync(spoolHold) ? readdirSync(spoolHold) : [];
}

function sidecar(layout: Holds, holdId: string): HeldMail | null {
  try {
    return JSON.parse(readFileSync(sidecarOf(layout, holdId), 'utf8')) as HeldMail;
  } catch {
    return null;
  }
}

/** Written by rename, so that a listing never reads a partial file. */
export function writeSidecar(layout: HoldFolder, held: HeldMail): void {
  replaceFile(sidecarOf(layout, held.holdId), JSON.stringify(held), FILE_MODE);
}

/**
 * The quarantine folder. `<holdId>.sgf` is the message, sealed like the spool; `<holdId>.json`, its sidecar, has what
 * an operator may see; `<holdId>.release` requests its return to the pipeline.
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
import { parseQuarantineReason, type QuarantineCause } from '#domain/policy/planning/quarantine-reason.ts';
import type { QuestionWait } from '#domain/policy/questions.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { cacheWhileUnchanged } from '#node/platform/files/cache-while-unchanged.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { parseSpoolFileName, SPOOL_FILE_SUFFIX } from './spool-id.ts';

/** What the CLI and the admin UI show of a quarantined message. A storage format. */
export interface QuarantineMetadata {
  readonly v: 1;
  /** Identifies the quarantine entry. */
  readonly holdId: string;
  readonly spoolId: string;
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly sizeBytes: number;
  readonly reason: string;
  /** When the message was quarantined. */
  readonly heldAtMs: number;
  /** Released automatically when one of these methods becomes possible for a recipient. If absent, only released by hand. */
  readonly waitsFor?: readonly Method[];
  /** For a PDF: released automatically once its password exists. */
  readonly pdfWait?: PdfWait;
  /** Released automatically to act on an answer, to remind the sender, or to bounce. */
  readonly questionWait?: QuestionWait;
  /** The organisation whose rules applied. Absent if none did, or if an earlier version quarantined it. */
  readonly organisation?: string;
  /** The rule whose `hold` action applied. Absent if it waits for something else, or if an earlier version quarantined it. */
  readonly rule?: string;
  /** The findings of content rules. Absent if none affected the decision. */
  readonly findings?: readonly RuleFinding[];
}

/** An operator's options for a release. */
export interface ReleaseRequest {
  /** A rule to skip for this message. */
  readonly pastRule: string | null;
  /** If set, the message is bounced instead. */
  readonly sendBack?: SpoolHeader['sendBack'];
}

type QuarantineDir = Pick<Layout, 'spoolQuarantine'>;
type QuarantineLayout = QuarantineDir & Pick<Layout, 'spoolReady'>;

const DIGEST_CHARS = 12; // 48 bits distinguish the parts of a message.
/** Followed by a number, this replaces the digest for an unreadable file, whose recipients are unknown. */
const DAMAGED_DIGEST_PREFIX = '0'.repeat(DIGEST_CHARS - 1);
const DAMAGED_PARTS_MAX = 9; // Per message. More than one takes a disk that fails repeatedly.
const HOLD_ID = /^(?<spoolId>[A-Za-z0-9.-]+)\.[0-9a-f]{12}$/;
const RELEASE_SUFFIX = '.release';

export const quarantineFilePath = (layout: QuarantineLayout, holdId: string): string =>
  join(layout.spoolQuarantine, `${holdId}${SPOOL_FILE_SUFFIX}`);
const sidecarPath = (layout: QuarantineDir, holdId: string): string =>
  join(layout.spoolQuarantine, `${holdId}.json`);
const releaseFilePath = (layout: QuarantineDir, holdId: string): string =>
  join(layout.spoolQuarantine, `${holdId}${RELEASE_SUFFIX}`);

/** The id is determined by the message and its recipients. */
export function buildQuarantineId(spoolId: string, recipients: readonly string[]): string {
  const digest = createHash('sha256').update(recipients.join('\n')).digest('hex');
  return `${spoolId}.${digest.slice(0, DIGEST_CHARS)}`;
}

/** Returns an unused id for an unreadable file. */
export function allocateDamagedHoldId(layout: QuarantineLayout, spoolId: string): string {
  for (let part = 0; part <= DAMAGED_PARTS_MAX; part++) {
    const holdId = `${spoolId}.${DAMAGED_DIGEST_PREFIX}${part}`;
    if (!existsSync(quarantineFilePath(layout, holdId))) return holdId;
  }
  throw new Error(`${spoolId}: too many damaged parts are held`);
}

export const isDamaged = (holdId: string): boolean =>
  holdId.slice(-DIGEST_CHARS, -1) === DAMAGED_DIGEST_PREFIX;

interface QuarantineEntry {
  readonly holdId: string;
  readonly spoolId: string;
  /** Null if the sidecar was lost, which loses the metadata but not the message. */
  readonly metadata: QuarantineMetadata | null;
  readonly cause: QuarantineCause;
}

function readEntry(layout: QuarantineDir, holdId: string, spoolId: string): QuarantineEntry {
  const metadata = readSidecar(layout, holdId);
  return { holdId, spoolId, metadata, cause: parseQuarantineReason(metadata?.reason ?? '') };
}

const cachedEntries = cacheWhileUnchanged(
  (spoolQuarantine): readonly QuarantineEntry[] =>
    scanFolder({ spoolQuarantine }).map(({ holdId, spoolId }) =>
      readEntry({ spoolQuarantine }, holdId, spoolId),
    ),
  (entries) => entries.every(({ metadata }) => metadata !== null),
);

/** All quarantined messages. */
export const listQuarantineEntries = (layout: QuarantineLayout): readonly QuarantineEntry[] =>
  cachedEntries(layout.spoolQuarantine);

function scanFolder(layout: QuarantineDir): { holdId: string; spoolId: string }[] {
  return listNames(layout).flatMap((name) => {
    if (!name.endsWith(SPOOL_FILE_SUFFIX)) return [];
    const holdId = name.slice(0, -SPOOL_FILE_SUFFIX.length);
    const spoolId = spoolIdOfHold(holdId);
    return spoolId === null ? [] : [{ holdId, spoolId }];
  });
}

/** Returns null if no such message is quarantined. */
export function findQuarantineEntry(layout: QuarantineLayout, holdId: string): QuarantineEntry | null {
  const spoolId = spoolIdOfHold(holdId);
  return spoolId !== null && isInQuarantine(layout, holdId) ? readEntry(layout, holdId, spoolId) : null;
}

const cachedReleaseRequests = cacheWhileUnchanged((spoolQuarantine): readonly string[] =>
  listNames({ spoolQuarantine })
    .filter((name) => name.endsWith(RELEASE_SUFFIX))
    .map((name) => name.slice(0, -RELEASE_SUFFIX.length)),
);

/** The ids with a pending release request. */
export const listReleaseRequests = (layout: QuarantineLayout): readonly string[] =>
  cachedReleaseRequests(layout.spoolQuarantine);

/** Durable on return. Returns false if no such message is quarantined. The id is validated before it is used in a path. */
export function requestRelease(layout: QuarantineLayout, holdId: string, request: ReleaseRequest): boolean {
  if (!isInQuarantine(layout, holdId)) return false;
  writeDurable(releaseFilePath(layout, holdId), JSON.stringify(request));
  return true;
}

/** True from `requestRelease` until the pipeline has processed the message again, or `protect` has abandoned the request. */
export function isBeingReleased(layout: QuarantineLayout, holdId: string): boolean {
  const spooled = join(layout.spoolReady, `${spoolIdOfHold(holdId)}${SPOOL_FILE_SUFFIX}`);
  if (existsSync(releaseFilePath(layout, holdId))) return true;
  // In the order of `releaseQuarantineEntry`, so that a message is not missed between two of its steps.
  return (isInQuarantine(layout, holdId) && !existsSync(sidecarPath(layout, holdId))) || existsSync(spooled);
}

export function readReleaseRequest(layout: QuarantineLayout, holdId: string): ReleaseRequest {
  const text = readFileSync(releaseFilePath(layout, holdId), 'utf8');
  return text === '' ? { pastRule: null } : (JSON.parse(text) as ReleaseRequest); // Earlier versions wrote an empty file.
}

export function cancelRelease(layout: QuarantineLayout, holdId: string): void {
  rmSync(releaseFilePath(layout, holdId), { force: true });
}

/**
 * Deletes a message permanently. Returns false if it is not quarantined, or is being released (`protect` may be
 * rewriting its file).
 */
export function deleteQuarantineEntry(layout: QuarantineLayout, holdId: string): boolean {
  if (!isInQuarantine(layout, holdId) || existsSync(releaseFilePath(layout, holdId))) return false;
  try {
    unlinkSync(quarantineFilePath(layout, holdId));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false; // Released at this very moment.
    throw error;
  }
  removeEntryFiles(layout, holdId);
  return true;
}

/** For `protect` only. Durable on return. `busy` means that another part of the message is in progress; retry later. */
export function releaseQuarantineEntry(
  layout: QuarantineLayout,
  holdId: string,
): 'released' | 'busy' | 'gone' {
  const requestFile = releaseFilePath(layout, holdId);
  const spoolId = spoolIdOfHold(holdId);
  if (spoolId === null || !isInQuarantine(layout, holdId)) {
    rmSync(requestFile, { force: true });
    return 'gone';
  }
  const target = join(layout.spoolReady, `${spoolId}${SPOOL_FILE_SUFFIX}`);
  if (existsSync(target)) return 'busy';
  // Remove the sidecar first, since the message may be quarantined again at once with a new one. A crash here leaves a
  // message without a sidecar, which is released at the next start.
  rmSync(sidecarPath(layout, holdId), { force: true });
  rmSync(requestFile, { force: true });
  renameSync(quarantineFilePath(layout, holdId), target);
  syncFolder(layout.spoolReady);
  syncFolder(layout.spoolQuarantine);
  return 'released';
}

/**
 * Removes what an earlier attempt at this spooled message quarantined and this one does not, which would otherwise be
 * sent twice. `recipients` are all those of this attempt; parts quarantined separately before it have different ones.
 */
export function removeStaleQuarantineEntries(
  layout: QuarantineLayout,
  spoolId: string,
  recipients: readonly string[],
  currentHoldIds: ReadonlySet<string>,
): void {
  const attempted = new Set(recipients);
  for (const { holdId, spoolId: entrySpoolId } of scanFolder(layout)) {
    if (entrySpoolId !== spoolId || currentHoldIds.has(holdId)) continue;
    if (readSidecar(layout, holdId)?.recipients.every((address) => attempted.has(address)))
      removeEntryFiles(layout, holdId);
  }
}

function removeEntryFiles(layout: QuarantineLayout, holdId: string): void {
  rmSync(quarantineFilePath(layout, holdId), { force: true });
  rmSync(sidecarPath(layout, holdId), { force: true });
  syncFolder(layout.spoolQuarantine);
}

/** Whether the text is a valid hold id, and so not a path. */
export const isQuarantineId = (text: string): boolean => spoolIdOfHold(text) !== null;

function spoolIdOfHold(holdId: string): string | null {
  const spoolId = HOLD_ID.exec(holdId)?.groups?.spoolId ?? '';
  return parseSpoolFileName(`${spoolId}${SPOOL_FILE_SUFFIX}`);
}

function isInQuarantine(layout: QuarantineLayout, holdId: string): boolean {
  return spoolIdOfHold(holdId) !== null && existsSync(quarantineFilePath(layout, holdId));
}

function listNames({ spoolQuarantine }: QuarantineDir): string[] {
  return existsSync(spoolQuarantine) ? readdirSync(spoolQuarantine) : [];
}

function readSidecar(layout: QuarantineDir, holdId: string): QuarantineMetadata | null {
  try {
    return JSON.parse(readFileSync(sidecarPath(layout, holdId), 'utf8')) as QuarantineMetadata;
  } catch {
    return null;
  }
}

/** Written by rename, so that a listing never reads a partial file. */
export function writeSidecar(layout: QuarantineLayout, metadata: QuarantineMetadata): void {
  replaceFile(sidecarPath(layout, metadata.holdId), JSON.stringify(metadata), FILE_MODE);
}

/**
 * The folder of held mails: `<holdId>.sgf`, sealed like the spool, beside it `<holdId>.json` with what an operator may
 * see, and `<holdId>.release`, a request to return it to the pipeline.
 *
 * Only `protect` holds and releases, so that nothing is ever put over a mail that is on its way; whoever else wants a
 * mail released asks for it. A released mail is spooled again under its own spool id and decided anew. Parts of one mail
 * that are held apart share that id and go one after the other.
 */

import { createHash } from 'node:crypto';
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { PdfWait } from '#domain/mail/stages.ts';
import type { Method } from '#domain/policy/facts.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { syncFolder } from '#node/platform/files/sync-folder.ts';
import { whileUnchanged } from '#node/platform/files/while-unchanged.ts';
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
  /** Released by itself when one of its recipients can be written to by one of these; absent: only by a person. */
  readonly waitsFor?: readonly Method[];
  /** A PDF: released by itself when its password is there. */
  readonly pdfWait?: PdfWait;
  /** Whose rules decided; absent: none did, or an earlier version held it. */
  readonly organisation?: string;
  /** The rule whose action `hold` held it; absent: it waits for something else, or was held by an earlier version. */
  readonly rule?: string;
}

/** What an operator wants besides a release. */
export interface ReleaseRequest {
  /** Not to be asked again for this mail. */
  readonly pastRule: string | null;
  /** It goes back to its sender instead; absent: it does not. */
  readonly sendBack?: SpoolHeader['sendBack'];
}

/** The reason of a mail whose header says that it goes back to its sender. */
export const BEING_RETURNED = 'being returned';

/** The reason of a message that an operator has stopped before it was processed. */
export const STOPPED = 'stopped by an administrator';

type Holds = Pick<Layout, 'spoolHold'>;
type HoldFolder = Holds & Pick<Layout, 'spoolReady'>;

const DIGEST_CHARS = 12; // 48 bits tell the parts of one mail apart.
/** In the place of the digest, with a number: the file cannot be read, so nobody may know for whom it is. */
const DAMAGED = '0'.repeat(DIGEST_CHARS - 1);
const DAMAGED_PARTS_MAX = 9; // Of one mail; more than one takes a disk that fails again and again.
const HOLD_ID = /^(?<spoolId>[A-Za-z0-9.-]+)\.[0-9a-f]{12}$/;
const RELEASE_SUFFIX = '.release';

export const sealedOf = (layout: HoldFolder, holdId: string): string =>
  join(layout.spoolHold, `${holdId}${SPOOL_FILE_SUFFIX}`);
const sidecarOf = (layout: Holds, holdId: string): string => join(layout.spoolHold, `${holdId}.json`);
const releaseFileOf = (layout: Holds, holdId: string): string =>
  join(layout.spoolHold, `${holdId}${RELEASE_SUFFIX}`);

/** The same recipients of the same mail are one hold. */
export function holdIdOf(spoolId: string, recipients: readonly string[]): string {
  const digest = createHash('sha256').update(recipients.join('\n')).digest('hex');
  return `${spoolId}.${digest.slice(0, DIGEST_CHARS)}`;
}

/** For a file that cannot be read; never one that is held already. */
export function damagedHoldId(layout: HoldFolder, spoolId: string): string {
  for (let part = 0; part <= DAMAGED_PARTS_MAX; part++) {
    const holdId = `${spoolId}.${DAMAGED}${part}`;
    if (!existsSync(sealedOf(layout, holdId))) return holdId;
  }
  throw new Error(`${spoolId}: too many damaged parts are held`);
}

export const isDamaged = (holdId: string): boolean => holdId.slice(-DIGEST_CHARS, -1) === DAMAGED;

interface Hold {
  readonly holdId: string;
  readonly spoolId: string;
  /** Null: its sidecar was lost, which costs its texts, not the mail. */
  readonly held: HeldMail | null;
}

const allHolds = whileUnchanged(
  (spoolHold): readonly Hold[] =>
    holdsIn({ spoolHold }).map((hold) => ({ ...hold, held: sidecar({ spoolHold }, hold.holdId) })),
  (holds) => holds.every(({ held }) => held !== null),
);

/** All that are held. */
export const heldMails = (layout: HoldFolder): readonly Hold[] => allHolds(layout.spoolHold);

function holdsIn(layout: Holds): { holdId: string; spoolId: string }[] {
  return namesIn(layout).flatMap((name) => {
    if (!name.endsWith(SPOOL_FILE_SUFFIX)) return [];
    const holdId = name.slice(0, -SPOOL_FILE_SUFFIX.length);
    const spoolId = spoolIdOfHold(holdId);
    return spoolId === null ? [] : [{ holdId, spoolId }];
  });
}

/** The one with this id; null: none is held. */
export function heldMail(layout: HoldFolder, holdId: string): Hold | null {
  const spoolId = spoolIdOfHold(holdId);
  return spoolId !== null && isHeld(layout, holdId)
    ? { holdId, spoolId, held: sidecar(layout, holdId) }
    : null;
}

const allRequested = whileUnchanged((spoolHold): readonly string[] =>
  namesIn({ spoolHold })
    .filter((name) => name.endsWith(RELEASE_SUFFIX))
    .map((name) => name.slice(0, -RELEASE_SUFFIX.length)),
);

/** Those whose release was asked for. */
export const requestedReleases = (layout: HoldFolder): readonly string[] => allRequested(layout.spoolHold);

/** Durable when it returns; false when it is not held. An id from outside never becomes a path by itself. */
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
  return text === '' ? { pastRule: null } : (JSON.parse(text) as ReleaseRequest); // Versions before wrote an empty file.
}

export function cancelRelease(layout: HoldFolder, holdId: string): void {
  rmSync(releaseFileOf(layout, holdId), { force: true });
}

/** For good. False when it is not held, or is being released: `protect` may be rewriting its file. */
export function dropHeld(layout: HoldFolder, holdId: string): boolean {
  if (!isHeld(layout, holdId) || existsSync(releaseFileOf(layout, holdId))) return false;
  try {
    unlinkSync(sealedOf(layout, holdId));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false; // Released at this very moment.
    throw error;
  }
  remove(layout, holdId);
  return true;
}

/** `protect` only. `busy`: another part of the mail is on its way; to be tried again. Durable when it returns. */
export function releaseHeld(layout: HoldFolder, holdId: string): 'released' | 'busy' | 'gone' {
  const requestFile = releaseFileOf(layout, holdId);
  const spoolId = spoolIdOfHold(holdId);
  if (spoolId === null || !isHeld(layout, holdId)) {
    rmSync(requestFile, { force: true });
    return 'gone';
  }
  const target = join(layout.spoolReady, `${spoolId}${SPOOL_FILE_SUFFIX}`);
  if (existsSync(target)) return 'busy';
  // The sidecar first: the mail may be held again at once, with a new one. A crash here leaves a mail without, which is
  // released at the next start.
  rmSync(sidecarOf(layout, holdId), { force: true });
  rmSync(requestFile, { force: true });
  renameSync(sealedOf(layout, holdId), target);
  syncFolder(layout.spoolReady);
  syncFolder(layout.spoolHold);
  return 'released';
}

/**
 * Removes what an earlier try of the same spooled mail held and this one does not: left there it would leave twice.
 * `recipients` are all of the mail that was tried; parts of it that were held apart before it have others.
 */
export function dropStaleHolds(
  layout: HoldFolder,
  spoolId: string,
  recipients: readonly string[],
  kept: ReadonlySet<string>,
): void {
  const tried = new Set(recipients);
  for (const { holdId, spoolId: of } of holdsIn(layout)) {
    if (of !== spoolId || kept.has(holdId)) continue;
    if (sidecar(layout, holdId)?.recipients.every((address) => tried.has(address))) remove(layout, holdId);
  }
}

function remove(layout: HoldFolder, holdId: string): void {
  rmSync(sealedOf(layout, holdId), { force: true });
  rmSync(sidecarOf(layout, holdId), { force: true });
  syncFolder(layout.spoolHold);
}

/** True for what may name a held mail: no path. */
export const isHoldId = (text: string): boolean => spoolIdOfHold(text) !== null;

function spoolIdOfHold(holdId: string): string | null {
  const spoolId = HOLD_ID.exec(holdId)?.groups?.spoolId ?? '';
  return spoolIdOfFile(`${spoolId}${SPOOL_FILE_SUFFIX}`);
}

function isHeld(layout: HoldFolder, holdId: string): boolean {
  return spoolIdOfHold(holdId) !== null && existsSync(sealedOf(layout, holdId));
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

/** Renamed, so that nobody who lists held mails reads half of it. */
export function writeSidecar(layout: HoldFolder, held: HeldMail): void {
  const path = sidecarOf(layout, held.holdId);
  writeFileSync(`${path}.tmp`, JSON.stringify(held), { mode: FILE_MODE });
  renameSync(`${path}.tmp`, path);
}

/**
 * Gives held mails back to the line: when somebody asks for it, and by itself when the key that a mail waits for is here.
 *
 * What can have brought a key is an event, so a mail that waits is looked at when the log went on, and now and then
 * besides: a certificate becomes valid and a CRL reachable without an event. A mail without a sidecar lost it in a crash
 * in the middle of its release.
 */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { plainClaim } from '#domain/mail/author.ts';
import { CLIENT_KEY_MISSING } from '#domain/policy/encryption.ts';
import { isSignMethod, type Method, type SignMethod } from '#domain/policy/facts.ts';
import { PERSON_UNKNOWN } from '#domain/policy/plan-uncertain.ts';
import { LOOKUP_PENDING } from '#node/mail/protect/pipeline/plan/pending-lookups.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import {
  BEING_RETURNED,
  cancelRelease,
  type HeldMail,
  heldMail,
  heldMails,
  type ReleaseRequest,
  readReleaseRequest,
  releaseHeld,
  requestedReleases,
  sealedOf,
} from '#node/storage/spool/hold-folder.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type ProtectContext, withSealedFile } from '../context/context.ts';
import type { FactsRequest, FactsResponse } from '../pipeline/contracts/requests.ts';
import { type HoldReason, holdMail } from '../pipeline/enqueue/quarantine.ts';

const POLL_MS = 500; // An operator who asks for a mail sees it move.
const RECHECK_MS = 5 * 60_000;

export interface ReleasePorts extends Pick<ProtectContext, 'layout' | 'nowMs' | 'log'> {
  /** Grows with the log, and when recipients are split off to wait for a lookup. */
  readonly position: () => bigint;
  /** By which methods this recipient of it can be written to now; `toClient`: so that the own mail program opens it. */
  readonly possible: (
    address: string,
    toClient: boolean,
    held: Pick<HeldMail, 'sender' | 'heldAtMs'>,
  ) => Promise<readonly Method[]>;
  /** Key servers that are to be asked again have something for this recipient. */
  readonly hasNews: (address: string, methods: readonly SignMethod[]) => Promise<boolean>;
  /** Directories have said what they know of all of these. */
  readonly areKnown: (addresses: readonly string[]) => Promise<boolean>;
  /** Writes into the held mail which rule is not to hold it again, or that it goes back. */
  readonly applyRequest: (holdId: string, request: ReleaseRequest) => Promise<void>;
}

export function releaseJob(ports: ReleasePorts): Job {
  let seen: bigint | null = null;
  let checkedMs = 0;

  async function run(): Promise<void> {
    for (const holdId of requestedReleases(ports.layout)) {
      if (await isReady(ports, holdId)) release(ports, holdId, 'asked for');
    }
    const position = ports.position();
    if (position === seen && ports.nowMs() - checkedMs < RECHECK_MS) return;
    checkedMs = ports.nowMs();
    let allDone = true;
    for (const { holdId, held } of heldMails(ports.layout)) {
      const why = held ? await releaseReason(ports, held) : 'an earlier release was interrupted';
      if (why !== null && !release(ports, holdId, why)) allDone = false;
    }
    seen = allDone ? position : null; // What is busy has its turn at the next look.
  }

  return { name: 'release quarantined messages', intervalMs: POLL_MS, run };
}

/** False: not now, or never. */
async function isReady(
  { layout, applyRequest: applyReleaseRequest, log }: ReleasePorts,
  holdId: string,
): Promise<boolean> {
  const request = readReleaseRequest(layout, holdId);
  const isToReturn = heldMail(layout, holdId)?.held?.reason === BEING_RETURNED;
  if (request.pastRule === null && !request.sendBack && !isToReturn) return true;
  try {
    await applyReleaseRequest(holdId, request);
    return true;
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    log.error({ holdId, error: message }, 'cannot apply the release request for a quarantined message');
    if (code !== 'disconnected' && code !== 'unavailable') cancelRelease(layout, holdId);
    return false;
  }
}

/** Null: what it waits for is not here. */
async function releaseReason(
  { possible, hasNews, areKnown }: ReleasePorts,
  held: HeldMail,
): Promise<string | null> {
  const { waitsFor = [], sender, recipients } = held;
  if (held.reason === LOOKUP_PENDING) return 'returned to the spool to wait for a lookup';
  if (held.reason.startsWith(PERSON_UNKNOWN))
    return (await areKnown([...(sender ? [sender] : []), ...recipients]))
      ? 'the directory is available again'
      : null;
  if (waitsFor.length === 0) return null;
  for (const address of held.recipients) {
    const methods = await possible(address, held.reason.startsWith(CLIENT_KEY_MISSING), held);
    if (waitsFor.some((method) => methods.includes(method))) return 'the recipient key is available';
    const keys = waitsFor.filter(isSignMethod);
    if (keys.length > 0 && (await hasNews(address, keys))) return 'a key server has a new result';
  }
  return null;
}

/** False: it is to be tried again. */
function release({ layout, log }: ReleasePorts, holdId: string, why: string): boolean {
  const result = releaseHeld(layout, holdId);
  if (result === 'released') log.info({ holdId, why }, 'released a quarantined message');
  return result !== 'busy';
}

/** By which methods a recipient of a held mail can be written to now, asked as the mail line asks it. */
export const availableMethods =
  (
    { webmail }: Pick<ReadModels, 'webmail'>,
    answer: (request: string, params: unknown) => Promise<unknown>,
  ): ReleasePorts['possible'] =>
  async (address, toClient, { sender: writer, heldAtMs: receivedAtMs }): Promise<readonly Method[]> => {
    const sender = webmail.hasServers() ? writer : null;
    const base = { sender, claim: plainClaim(null), zone: 'inside', receivedAtMs } as const;
    const request: FactsRequest = { ...base, recipients: [address], ruleBooks: [] };
    // Where nobody says whether a certificate is revoked, the mail goes on waiting.
    const facts = (await answer('facts', request).catch(nothingWhenUnavailable)) as FactsResponse | null;
    const [known] = facts?.recipients ?? [];
    const keys = toClient ? known?.client : known;
    return [
      ...(keys?.certificate ? ['smime' as const] : []),
      ...(keys?.openPgpKey ? ['openpgp' as const] : []),
      ...(!toClient && known?.webmail?.whyNot === '' ? ['webmail' as const] : []),
    ];
  };

function nothingWhenUnavailable(error: Error & { readonly code?: unknown }): null {
  if (error.code === 'unavailable') return null;
  throw error;
}

/**
 * Writes into a held mail what an operator wants of it: which rule it passes from now on (SpoolHeader.pastRules), or that it
 * goes back to its sender (SpoolHeader.sendBack). Durable when resolved.
 */
export async function applyReleaseRequest(
  layout: Layout,
  keys: Pick<KeysPort, 'openSealedKey'>,
  holdId: string,
  request: ReleaseRequest,
): Promise<void> {
  return withSealedFile(sealedOf(layout, holdId), keys, async (file: OpenedFile<SpoolHeader>) => {
    const { octets } = file;
    const { header, why } = withRequest(file.header, request);
    // The same recipients of the same mail are the same hold: it is put over itself.
    await holdMail(layout, header, octets, header.envelope.recipients, why);
  });
}

/** The latest request wins: a mail that was to be returned is not, once somebody wants it to be processed. */
function withRequest(
  { sendBack: _, ...header }: SpoolHeader,
  { pastRule, sendBack }: ReleaseRequest,
): { header: SpoolHeader; why: HoldReason } {
  if (sendBack) return { header: { ...header, sendBack }, why: { reason: BEING_RETURNED, waitsFor: [] } };
  if (pastRule === null) return { header, why: { reason: 'being released', waitsFor: [] } };
  const pastRules = [...new Set([...(header.pastRules ?? []), pastRule])];
  const reason = `released past the rule: ${pastRule}`;
  return {
    header: { ...header, pastRules, releasedAtMs: Date.now() },
    why: { reason, waitsFor: [], rule: pastRule },
  };
}

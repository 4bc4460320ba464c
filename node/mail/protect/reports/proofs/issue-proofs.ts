/**
 * Issues the requested proofs of delivery (node/storage/queue/proof-requests.ts).
 *
 * A request is removed only once its email is durably queued. A crash in between repeats the email under the same queue id,
 * which `send` delivers once, unless more recipients have joined it.
 */

import { readFileSync, statSync } from 'node:fs';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { ProofEvidence } from '#domain/mail/proof-evidence.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import { listFileNames } from '#node/cluster/shadow/owner/local-messages.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { openEvidence } from '#node/mail/pipeline/content/sealed-evidence.ts';
import type { ProofPorts } from '#node/pki/delivery-proofs/issue-proof.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import {
  listProofRequests,
  type ProofRequest,
  proofRequestPath,
  removeProofRequest,
} from '#node/storage/queue/proof-requests.ts';
import { extractSpoolId, parseSpoolIdTime, toSpoolId } from '#node/storage/spool/spool-id.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { completeStatements, type PendingProof } from './complete-statements.ts';
import type { MailPorts, SignedProof } from './mail-proofs.ts';

const POLL_MS = 1000;
/** How long a proof waits for the message's other recipients, so that they share an email. */
const GATHER_MS = 10_000;
const RETRY_MS = 15_000;
/** As long as a message waits for a required timestamp. A proof without one is then better than none. */
const TIME_STAMP_WAIT_MS = HOUR_MS;
const PROOFS_PER_EMAIL = 20;

interface Ports extends MailPorts, Pick<MailContext, 'layout' | 'log'>, Pick<ProofPorts, 'timeStamp'> {
  readonly keys: Pick<KeysPort, 'sign' | 'openSealedKey'>;
  readonly journal: Pick<Journal, 'write'>;
  readonly onIssued: (requestId: string) => void;
}

interface RequestedProof extends PendingProof {
  /** Identifies the request and the recipient. */
  readonly key: string;
  readonly evidence: ProofEvidence;
  readonly requestedAtMs: number;
}

/** The requests for one message, since this process first tried them. */
interface Progress {
  retryAtMs: number;
  readonly issued: Set<string>;
  readonly deferred: Set<string>;
}

export function issueProofsJob(ports: Ports): Job {
  const { layout, log, nowMs } = ports;
  const progressByMessage = new Map<string, Progress>();

  function getProgress(spoolId: string): Progress {
    const progress = progressByMessage.get(spoolId) ?? {
      retryAtMs: 0,
      issued: new Set(),
      deferred: new Set(),
    };
    progressByMessage.set(spoolId, progress);
    return progress;
  }

  /** Logs only a message's first failure. */
  function retryLater(spoolId: string, progress: Progress, error: Error): void {
    if (progress.retryAtMs === 0) log.warn({ spoolId, error: error.message }, 'proof of delivery deferred');
    progress.retryAtMs = nowMs() + RETRY_MS;
  }

  async function run(signal: AbortSignal): Promise<void> {
    const requests = Map.groupBy(listProofRequests(layout).sort(), toSpoolId);
    for (const spoolId of progressByMessage.keys())
      if (!requests.has(spoolId)) progressByMessage.delete(spoolId);
    let queued: ReadonlySet<string | null> | undefined;
    const isQueued = (spoolId: string): boolean => {
      queued ??= new Set(listFileNames(layout.queueReady).map(extractSpoolId));
      return queued.has(spoolId);
    };
    for (const [spoolId, ids] of requests) {
      const progress = getProgress(spoolId);
      if (signal.aborted || nowMs() < progress.retryAtMs) continue;
      if (areAllRecent(ports, ids) && isQueued(spoolId)) continue;
      try {
        await issueAll(ports, ids, progress, signal);
      } catch (error) {
        if (signal.aborted) return;
        retryLater(spoolId, progress, error as Error);
      }
    }
  }

  return { name: 'issue proofs of delivery', intervalMs: POLL_MS, run };
}

const areAllRecent = (ports: Ports, ids: readonly string[]): boolean =>
  ids.every((id) => Math.abs(ports.nowMs() - getRequestTime(ports, id)) < GATHER_MS);

/** Zero if a cluster has just removed the request. */
const getRequestTime = ({ layout }: Ports, id: string): number =>
  statSync(proofRequestPath(layout, id), { throwIfNoEntry: false })?.mtimeMs ?? 0;

async function issueAll(
  ports: Ports,
  ids: readonly string[],
  progress: Progress,
  signal: AbortSignal,
): Promise<void> {
  const requested: RequestedProof[] = [];
  for (const id of ids) requested.push(...(await readRequest(ports, id)));
  const pending = requested.filter(({ key }) => !progress.issued.has(key));
  for (let first = 0; first < pending.length; first += PROOFS_PER_EMAIL) {
    signal.throwIfAborted();
    const batch = pending.slice(first, first + PROOFS_PER_EMAIL);
    try {
      await issueBatch(ports, batch);
    } catch (error) {
      for (const { key, evidence, statement } of pending.slice(first)) {
        if (!progress.deferred.has(key))
          trace(ports, evidence.spoolId, statement.recipient, 'deferred', (error as Error).message);
        progress.deferred.add(key);
      }
      throw error;
    }
    for (const { key } of batch) progress.issued.add(key);
  }
  for (const id of ids) {
    removeProofRequest(ports.layout, id);
    ports.onIssued(id);
  }
}

/** Traces the proofs that cannot be issued, and leaves them out. */
async function readRequest(ports: Ports, id: string): Promise<RequestedProof[]> {
  const { layout, keys, models, hostname, settings, nowMs, log } = ports;
  const box = Buffer.from(readFileSync(proofRequestPath(layout, id), 'utf8'), 'base64url');
  const request = await keys
    .openSealedKey({ box })
    .then((opened) => JSON.parse(Buffer.from(opened).toString('utf8')) as ProofRequest)
    .catch(nullIfDamaged);
  const evidence = request && (await openEvidence(ports, request.evidence).catch(nullIfDamaged));
  if (!request || !evidence) {
    log.error({ request: id }, 'discarded a damaged request for a proof of delivery');
    for (const { recipient } of request?.deliveries ?? [{ recipient: '' }])
      trace(ports, request?.spoolId ?? toSpoolId(id), recipient, 'discarded', 'the request is damaged');
    return [];
  }
  const issuer = { gateway: hostname, issuedAt: new Date(nowMs()).toISOString(), isDemo: settings.tryOut };
  const requestedAtMs = getRequestTime(ports, id);
  return completeStatements(evidence, request, issuer).flatMap((proof) => {
    const { recipient } = proof.statement;
    const obstacle = findObstacle(models, proof, evidence);
    if (obstacle === null) return [{ ...proof, key: `${id} ${recipient}`, evidence, requestedAtMs }];
    trace(ports, evidence.spoolId, recipient, 'discarded', obstacle);
    return [];
  });
}

function nullIfDamaged(error: unknown): null {
  if (error instanceof SyntaxError || (error as { code?: string }).code === 'malformed') return null;
  throw error;
}

function findObstacle(
  models: Ports['models'],
  { statement }: PendingProof,
  evidence: ProofEvidence,
): string | null {
  const acceptedAtMs = Date.parse(evidence.message.acceptedAt);
  if (models.erasures.containsErasedAddress([statement, evidence.sendTo], acceptedAtMs))
    return 'it would name an erased address';
  return listAddressees(models, evidence).length === 0 ? "the sender's mail domain has been removed" : null;
}

const listAddressees = ({ users }: Ports['models'], { sendTo }: ProofEvidence): string[] =>
  sendTo.filter((address) => users.findDomain(address) !== null);

/** `batch` is not empty. */
async function issueBatch(ports: Ports, batch: readonly RequestedProof[]): Promise<void> {
  const { models, nowMs } = ports;
  const { evidence } = batch[0]!;
  const { spoolId } = evidence;
  const addresses = listAddressees(models, evidence);
  if (addresses.length === 0) throw new Error("the sender's mail domain has just been removed");
  const language = getAddressLanguage(models, addresses[0]!);
  // Few messages ask for a proof, so `protect` starts without this code and its texts.
  const { issueProof } = await import('#node/pki/delivery-proofs/issue-proof.ts');
  const { mailProofs } = await import('./mail-proofs.ts');
  const proofs: SignedProof[] = [];
  for (const { statement, timeStamp, requestedAtMs } of batch) {
    const proof = await issueProof(ports, { statement, language, wantsTimeStamp: timeStamp !== undefined });
    const mustWait = timeStamp === 'required' && nowMs() - requestedAtMs < TIME_STAMP_WAIT_MS;
    if (mustWait && proof.timeStampProblem !== null) throw new Error(formatProblem(proof));
    proofs.push({ ...proof, statement });
  }
  const id = batch.map(({ key }) => key).join('\n');
  for (const to of addresses) await mailProofs(ports, { id, spoolId, to, proofs });
  for (const proof of proofs)
    trace(ports, spoolId, proof.statement.recipient, 'issued', formatProblem(proof));
}

const formatProblem = ({ timeStampProblem }: Pick<SignedProof, 'timeStampProblem'>): string =>
  timeStampProblem === null ? '' : `no timestamp: ${timeStampProblem}`;

/** The record has neither the subject nor a file name. `recipient` is empty if it is unknown. */
function trace(
  { journal, models, nowMs }: Ports,
  spoolId: string,
  recipient: string,
  act: 'issued' | 'deferred' | 'discarded',
  reason: string,
): void {
  const isErased = models.erasures.containsErasedAddress(recipient, parseSpoolIdTime(spoolId) ?? 0);
  journal.write({
    atMs: nowMs(),
    event: 'proof',
    act,
    spoolId,
    recipient: isErased ? ERASED_ADDRESS : recipient,
    reason: reason || undefined,
  });
}

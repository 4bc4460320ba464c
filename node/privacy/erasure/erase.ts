/**
 * Performs an erasure: records what will be erased, takes each item out of use, deletes the data keys, checks again,
 * redacts the log, cleans this gateway's files and signs the statement. In the recorded events, `goes` lists
 * the items to erase, and `remains` the data that must be retained.
 *
 * Every step is idempotent, so any gateway can resume an erasure in progress. Items are taken out of use before their
 * data key is deleted, so no message encounters a key that cannot be decrypted. A message in flight may still create a
 * password, hence the second check.
 */

import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { getDomain } from '#domain/formats/address/address.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import type { Identity } from '#domain/users/erasure/data-subject.ts';
import {
  countErasable,
  ERASED_KINDS,
  type Erasable,
  type ErasureCommand,
  type ErasureInProgress,
  erasureStream,
  mergeRemaining,
  type RemainingData,
} from '#domain/users/erasure/erasure.ts';
import { replaceAddresses } from '#domain/users/erasure/mentions.ts';
import {
  addressDigest,
  ERASED_ADDRESS,
  isPseudonym,
  newPseudonym,
  type Pseudonym,
} from '#domain/users/erasure/pseudonym.ts';
import { buildErasureStatement } from '#domain/users/erasure/statement.ts';
import { closePdfMailbox } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type CommandMeta, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { createSteps, type StepPorts, splitId } from './erasure-steps.ts';
import { findPersonalData, type PersonalData } from './find-personal-data.ts';
import { identifySubject, type SubjectIdentity } from './identify.ts';
import type { EraseLocally } from './local-erasure.ts';
import { applyRedaction, planRedaction } from './redact-log.ts';

const ROUND_DELAY_MS = 1000; // Only milliseconds pass between sealing a secret and recording it.
const ROUNDS_MAX = 5;
const RESUME_AFTER_MS = 60_000; // Until then, the gateway that started it is assumed to be working on it.

/** How an erasure writes to the event log, and waits for the result. */
export interface RecordingPorts {
  /** Waits until the read models have reached the head of the event log. */
  readonly awaitReadModels: () => Promise<void>;
  /** Executes a command on an erasure's stream, and waits until the read models reflect it. Rejects if it is refused. */
  readonly record: (
    stream: string,
    command: ErasureCommand,
    meta: CommandMeta,
  ) => Promise<ErasureInProgress | null>;
  /** Appends the disclosures that wait outside the event log, so that the redaction reaches them. */
  readonly flushDisclosures: () => Promise<void>;
}

export interface ErasurePorts extends StepPorts, RecordingPorts {
  readonly layout: Layout;
  readonly eraseLocally: EraseLocally;
}

/** `mail-keeps-arriving`: every round found new data. The erasure stays in progress, and is resumed later. */
export type ErasureOutcome = 'done' | 'mail-keeps-arriving';

/** The erasures that this process is working on. */
const erasuresInProgress = new WeakMap<ReadModels, Map<string, Promise<ErasureOutcome>>>();

const isErasing = (models: ReadModels): boolean => (erasuresInProgress.get(models)?.size ?? 0) > 0;

/** `extraRetained` lists remaining data that only the caller knows about. If it is null, only an erasure in progress is resumed. */
export function runErasure(
  deps: ErasurePorts,
  address: string,
  extraRetained: readonly RemainingData[] | null,
  meta: CommandMeta,
): Promise<ErasureOutcome> {
  const inProgress = memoised(
    erasuresInProgress,
    deps.models,
    () => new Map<string, Promise<ErasureOutcome>>(),
  );
  return memoised(inProgress, address, () => {
    const outcome = isPseudonym(address)
      ? finishErasure(deps, address, [], meta)
      : eraseInRounds(deps, address, extraRetained, meta);
    return outcome.finally(() => inProgress.delete(address));
  });
}

/** Resumes interrupted erasures on behalf of the operator who started them. */
export async function resumeErasures(deps: ErasurePorts, isLeader: () => Promise<boolean>): Promise<void> {
  for (const { address, actor, reason, inProgress } of deps.models.erasures.all()) {
    if (!inProgress || isErasing(deps.models) || deps.nowMs() - inProgress.at < RESUME_AFTER_MS) continue;
    if (!(await deps.ledger.status()).writable || !(await isLeader())) return;
    const meta = { actor, reason, requestId: randomUUID(), atMs: deps.nowMs() };
    if ((await runErasure(deps, address, null, meta)) === 'mail-keeps-arriving')
      throw new Error('new mail keeps creating keys or passwords for an address that is being erased');
  }
}

async function eraseInRounds(
  deps: ErasurePorts,
  address: string,
  extraRetained: readonly RemainingData[] | null,
  meta: CommandMeta,
): Promise<ErasureOutcome> {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    await deps.awaitReadModels();
    const mayBegin = round === 0 && extraRetained !== null;
    // Another gateway has finished the erasure, so any data found now is newer.
    if (!mayBegin && !isInProgress(deps.models, address)) return 'done';
    const findings = await recordFindings(deps, address, extraRetained ?? [], metaForStep(meta, round));
    if (findings === null) return 'done';
    if (round === 0 || countErasable(findings.data.erasable).length > 0) {
      await eraseItems(deps, address, findings);
      await sleep(ROUND_DELAY_MS);
      continue;
    }
    const remains = await redactLog(deps, address, findings);
    if (remains !== null) return finishErasure(deps, findings.pseudonym.pseudonym, remains, findings.meta);
  }
  return 'mail-keeps-arriving';
}

function isInProgress({ erasures }: ReadModels, address: string): boolean {
  const last = erasures.findLatest(address);
  return Boolean(last?.inProgress) && last?.address === address;
}

/** What one round has found and recorded. */
interface RoundFindings {
  readonly data: PersonalData;
  readonly identity: SubjectIdentity;
  /** The items of this round and of all earlier ones. */
  readonly recorded: Erasable;
  readonly pseudonym: Pseudonym;
  /** With the round's own request ID and time. */
  readonly meta: CommandMeta;
}

/** Returns null if no erasure is in progress afterwards. */
async function recordFindings(
  deps: ErasurePorts,
  address: string,
  extraRetained: readonly RemainingData[],
  roundMeta: CommandMeta,
): Promise<RoundFindings | null> {
  const data = await findPersonalData(deps, address);
  const identity = await identifySubject(deps, address, data);
  const meta = { ...roundMeta, atMs: deps.nowMs() };
  const begin: ErasureCommand = {
    type: 'BeginErasure',
    address,
    goes: data.erasable,
    remains: [...data.remains, ...extraRetained],
    at: meta.atMs,
    pseudonym: choosePseudonym(deps.models, identity),
  };
  const state = await deps.record(erasureStream(address), begin, meta);
  if (!state?.pseudonym) return null;
  return { data, identity, recorded: state.goes, pseudonym: state.pseudonym, meta };
}

async function eraseItems(
  deps: ErasurePorts,
  address: string,
  { data, recorded, meta }: RoundFindings,
): Promise<void> {
  // Take data keys from the recorded list: once an imported key is out of use, nothing else names its data key.
  const toErase = { ...data.erasable, 'data-key': recorded['data-key'] ?? [] };
  const stepsByKind = createSteps(deps, address, recorded);
  for (const kind of ERASED_KINDS)
    for (const id of toErase[kind] ?? []) await stepsByKind[kind](id, metaForStep(meta, `${kind}|${id}`));
}

/** Returns the data that the log must retain, or null if something has changed and another round is needed. */
async function redactLog(
  deps: ErasurePorts,
  address: string,
  { data, identity, recorded, pseudonym, meta }: RoundFindings,
): Promise<readonly RemainingData[] | null> {
  const ports = { ...deps, node: deps.settings.node };
  for (const [version, sender] of (recorded['pdf-password'] ?? []).map(splitId))
    await closePdfMailbox(ports, { sender, recipient: address }, Number(version));
  await deps.flushDisclosures();
  const redaction = await planRedaction(deps, identity, pseudonym, data);
  // Searching a large log takes long enough for a message to bring a new key or password.
  await deps.awaitReadModels();
  if (countErasable((await findPersonalData(deps, address)).erasable).length > 0) return null;
  return (await applyRedaction(deps, redaction, meta)) ? redaction.remains : null;
}

export function choosePseudonym({ erasures, users }: ReadModels, { address, aliases }: Identity): Pseudonym {
  const salt = erasures.all().find(({ erased }) => erased)?.erased?.salt ?? randomBytes(16).toString('hex');
  const internalDomain = users.findDomain(address) === null ? null : getDomain(address);
  return {
    pseudonym: newPseudonym(randomBytes(16).toString('hex'), internalDomain),
    salt,
    digests: [address, ...aliases].map((name) => addressDigest(salt, name)),
  };
}

/** The steps after the redaction, which need only the pseudonym. */
async function finishErasure(
  deps: ErasurePorts,
  pseudonym: string,
  remains: readonly RemainingData[],
  meta: CommandMeta,
): Promise<'done'> {
  await deps.awaitReadModels();
  const record = deps.models.erasures.findLatest(pseudonym);
  if (!record?.inProgress) return 'done';
  await deps.eraseLocally(pseudonym);
  await deps.ledger.purge();
  // No later erasure can redact the statement, so it must not name anybody else either.
  const anonymise = (text: string): string =>
    replaceAddresses(text, (address, written) => (isPseudonym(address) ? written : ERASED_ADDRESS));
  const { goes: erasable, remains: recorded } = record.inProgress;
  const statement = buildErasureStatement(countErasable(erasable), mergeRemaining(recorded, remains)).map(
    anonymise,
  );
  const endMeta = { ...metaForStep(meta, 'end'), reason: anonymise(record.reason), atMs: deps.nowMs() };
  await deps.record(erasureStream(pseudonym), { type: 'EndErasure', statement, at: endMeta.atMs }, endMeta);
  return 'done';
}

/**
 * Replaces HSM keys that are lost, or that cannot be wrapped for another token.
 *
 * What is left to do follows from the event log, so an interrupted replacement continues when it is repeated.
 */

import { randomUUID } from 'node:crypto';
import type { Message } from '#domain/kernel/text/message.ts';
import type { KeyDetails, KeyUsage } from '#domain/pki/keys/key-record.ts';
import type { DkimRecord } from '#node/admin/features/mail/dkim/dkim-service.ts';
import {
  errorNote,
  joinNotes,
  keyNote,
  NO_NOTE,
  type Note,
} from '#node/admin/features/pki/certificates/import-notes.ts';
import { createKeyUseLookup } from '#node/admin/features/pki/key-availability/key-use.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { errorCode, isUnavailable } from '#node/storage/ledger/execute.ts';
import { ownerName } from '#projections/own-keys.ts';
import { requireKey } from './key-selection.ts';
import { type ReleaseDeps, releaseMessages } from './release-messages.ts';
import { planReplacement, type Replacement } from './replacement-plan.ts';
import { performStep, type StepDeps } from './replacement-steps.ts';

export interface KeyReplacementRow {
  readonly keyId: string;
  /** An email address or a CA's ID. */
  readonly owner: string;
  readonly technology: 'smime' | 'openpgp';
  readonly usage: KeyUsage;
  /**
   * - `planned`: the key would be replaced.
   * - `replaced`: its successor is in use.
   * - `retired`: it needs no successor, and now only decrypts.
   * - `unneeded`: it is not at risk, or no longer in use.
   * - `pending`: the replacement has begun, and `note` says what completes it.
   * - `skipped`: nothing was done, and `note` says what an operator must do.
   * - `failed`: `note` has the error.
   */
  readonly outcome: 'planned' | 'replaced' | 'retired' | 'unneeded' | 'pending' | 'skipped' | 'failed';
  /** In English; may be empty. */
  readonly note: string;
  readonly noteCode?: Message;
  /** DNS records to publish. */
  readonly records?: readonly DkimRecord[];
}

export interface ReplacedKeys {
  readonly rows: readonly KeyReplacementRow[];
  /** An HSM or the event log is unavailable. The keys that have no row were not tried. */
  readonly isStopped: boolean;
}

export interface ReplaceKeysDeps extends StepDeps, ReleaseDeps {}

export function keyReplacementService(deps: ReplaceKeysDeps) {
  return {
    /** What `replace` would do, in the order in which it must be done. Changes nothing. */
    async plan({ select }: { select: string[] }): Promise<KeyReplacementRow[]> {
      const replacements = await planReplacement(deps, select).catch(throwRefusal);
      return replacements.map((replacement) => {
        const { facts, step } = replacement;
        if (step.kind === 'skip') return toRow(facts, 'skipped', step.note);
        const warning = step.kind === 'root' ? keyNote('newRoot') : NO_NOTE;
        return toRow(facts, 'planned', joinNotes(warning, describeStorage(replacement)));
      });
    },
    /** Afterwards, releases the messages that were quarantined for a lost key, also if `keyIds` is empty. */
    async replace({ keyIds }: { keyIds: string[] }, actor: Actor) {
      const result = await replaceKeys(deps, keyIds, actor).catch(throwRefusal);
      return { ...result, quarantine: await releaseMessages(deps, actor) };
    },
  };
}

function toRow(facts: KeyDetails, outcome: KeyReplacementRow['outcome'], note: Note): KeyReplacementRow {
  const { keyId, technology, usage } = facts;
  return { keyId, owner: ownerName(facts), technology, usage, outcome, ...note };
}

const describeStorage = ({ leavesHsm, step }: Replacement): Note =>
  leavesHsm && step.kind !== 'retire' ? keyNote('leavesHsm') : NO_NOTE;

async function replaceKeys(deps: StepDeps, keyIds: readonly string[], actor: Actor): Promise<ReplacedKeys> {
  const requested = keyIds.map((keyId) => requireKey(deps.models, keyId).facts);
  const rows = new Map<string, KeyReplacementRow>();
  // Each round changes what the next must do: a new root brings new CAs, and a failure blocks what depends on it.
  let remainingIds = keyIds;
  while (remainingIds.length > 0) {
    const planned = (await planReplacement(deps, remainingIds)).filter(({ facts }) =>
      remainingIds.includes(facts.keyId),
    );
    if (planned.length === 0) break;
    const results = await Promise.all(chooseRound(planned).map((group) => replaceGroup(deps, group, actor)));
    for (const row of results.flatMap((result) => result.rows)) rows.set(row.keyId, row);
    if (results.some(({ isStopped }) => isStopped)) return { rows: [...rows.values()], isStopped: true };
    remainingIds = remainingIds.filter((keyId) => !rows.has(keyId));
  }
  const toResult = (facts: KeyDetails) => rows.get(facts.keyId) ?? toRow(facts, 'unneeded', NO_NOTE);
  return { rows: requested.map(toResult), isStopped: false };
}

type Group = [Replacement, ...Replacement[]];

/** The replacements to run in parallel: those of a single issuer if one is planned, otherwise the next step of each user. */
function chooseRound(planned: readonly Replacement[]): Group[] {
  const groups = [...Map.groupBy(planned, ({ facts }) => ownerName(facts)).values()].map(
    (ownerReplacements): Group => {
      const [first, ...others] = ownerReplacements as Group;
      const isShared = ['certificate', 'external-certificate', 'dkim'].includes(first.step.kind);
      return [first, ...others.filter(({ step }) => isShared && step.kind === first.step.kind)];
    },
  );
  const issuer = groups.find(([{ facts }]) => facts.owner.kind === 'authority');
  return issuer ? [issuer] : groups;
}

/** A key counts as replaced only once it is out of use. */
async function replaceGroup(deps: StepDeps, group: Group, actor: Actor): Promise<ReplacedKeys> {
  const { models, nowMs } = deps;
  try {
    const stepActor = { ...actor, requestId: randomUUID(), atMs: nowMs() };
    const { outcome, note, ...records } = await performStep(deps, group, stepActor);
    await awaitReadModels(deps);
    const useOf = createKeyUseLookup(models, nowMs());
    const rows = group.map((replacement) => {
      const { facts } = replacement;
      const key = models.ownKeys.get(facts.keyId);
      const isDone = outcome === 'replaced' || outcome === 'retired';
      if (isDone && key && useOf(key) === 'current') return toRow(facts, 'failed', keyNote('stillInUse'));
      const storage = outcome === 'skipped' ? NO_NOTE : describeStorage(replacement);
      return { ...toRow(facts, outcome, joinNotes(note, storage)), ...records };
    });
    return { rows, isStopped: false };
  } catch (error) {
    if (errorCode(error) === 'needs-consent') throw error;
    const rows = group.map(({ facts }) => toRow(facts, 'failed', errorNote(error as Error)));
    return { rows, isStopped: isUnavailable(error) || errorCode(error) === 'not-writable' };
  }
}

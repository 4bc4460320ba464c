/**
 * What every service depends on (read models, the ledger, other processes), and how it executes commands. A decider is
 * a pure function that turns a command and a stream's state into events, or refuses the command.
 */

import { isMajorityMissing } from '#consensus/event-log.ts';
import type { Decider } from '#domain/kernel/decider.ts';
import type { Setting } from '#domain/kernel/setting.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type ErrorSubcode, errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { execute, isOutcomeUnknown } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SystemQueuePorts } from '#node/storage/queue/queue-writer.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type Actor, AdminRefusal, type RefusalCode } from './admin-request.ts';
import { type PlainTextCode, quotedText } from './refusal-text.ts';
import { sortedRows } from './sorted-rows.ts';

export interface ServiceDeps extends ProcessContext, Pick<SystemQueuePorts, 'systemQueue'> {
  readonly ledger: LedgerPort;
  readonly keys: KeysPort;
  readonly models: ReadModels;
  readonly feed: ModelsFeed;
  readonly nowMs: () => number;
  /** Set in a past view: its time, and the current read models. */
  readonly pastView?: { readonly atMs: number; readonly currentModels: ReadModels };
}

/** The current time, or that of the past view. */
export const effectiveNowMs = ({ pastView }: Pick<ServiceDeps, 'pastView'>): number =>
  pastView?.atMs ?? Date.now();

/** Maps the deciders' refusals to the admin server's codes and a text for the operator. */
const REFUSALS = {
  'already-exists': ['already-known', 'general.alreadyExists'],
  'already-known': ['already-known', 'general.alreadyKnown'],
  'already-lives-there': ['already-known', 'hsm.clusterKeyAlreadyThere'],
  'not-ready': ['not-allowed', 'hsm.notReadyForClusterKey'],
  'already-open': ['already-known', 'webmail.alreadyActive'],
  'already-ours': ['already-known', 'domains.alreadyAdded'],
  'not-ours': ['unknown', 'domains.notFound'],
  'not-a-domain': ['malformed', 'input.notDomain'],
  'not-enrolled': ['unknown', 'users.notFound'],
  withdrawn: ['not-allowed', 'users.removed'],
  'list-changed': ['conflict', 'lists.changed'],
  'list-of-other-kind': ['not-allowed', 'lists.otherKind'],
  'takes-many': ['not-allowed', 'lists.removesMany'],
  'no-such-directory': ['unknown', 'directories.notFound'],
  'list-of-another-directory': ['not-allowed', 'directories.listTaken'],
  'list-too-large': ['not-allowed', 'lists.tooManyChanges'],
  'own-deputy': ['malformed', 'delegates.self'],
  'no-such-time': ['malformed', 'delegates.invalidPeriod'],
  'no-deputy': ['unknown', 'delegates.notFound'],
  'malformed-address': ['malformed', 'input.notAddress'],
  'malformed-name': ['malformed', 'input.invalidName'],
  'not-an-organisation-name': ['malformed', 'organisations.invalidName'],
  malformed: ['malformed', 'input.unreadable'],
  'shared-name': ['not-allowed', 'cloud.sharedName'],
  'not-tested': ['not-allowed', 'cloud.notTested'],
  'in-use': ['not-allowed', 'cloud.routeInUse'],
  'old-word-counts': ['not-allowed', 'cloud.previousSecretValid'],
  'no-certificate': ['not-allowed', 'cloud.noCertificate'],
  'nobody-to-do': ['not-allowed', 'ca.nothingToReissue'],
  'one-is-under-way': ['conflict', 'ca.reissueRunning'],
  'none-is-under-way': ['unknown', 'ca.noReissue'],
  'doubtful-root-list': ['conflict', 'roots.changed'],
  'no-draft': ['unknown', 'policy.noDraft'],
  'built-in-role': ['already-known', 'operators.builtInRole'],
  'role-is-held': ['not-allowed', 'operators.roleInUse'],
  'draft-changed': ['conflict', 'policy.draftChanged'],
  'settings-changed': ['conflict', 'settings.changed'],
  'draft-is-scheduled': ['not-allowed', 'policy.draftScheduled'],
  'time-is-past': ['malformed', 'policy.timeInPast'],
  'nothing-before': ['unknown', 'policy.noEarlierRuleSet'],
  'no-role': ['malformed', 'operators.roleRequired'],
  'last-administrator': ['last-administrator', 'operators.lastAdministrator'],
  'no-address': ['malformed', 'certificates.noAddress'],
  'key-of-another-owner': ['not-allowed', 'certificates.keyOfAnotherOwner'],
  'address-change-needs-operator': ['not-allowed', 'certificates.addressesChanged'],
  unknown: ['unknown', 'general.notFound'],
  revoked: ['revoked', 'general.revoked'],
  expired: ['expired', 'general.expired'],
  'no-password': ['unknown', 'pdf.noPassword'],
  'another-pair': ['not-allowed', 'pdf.notForSender'],
  'registration-needs-portal': ['not-allowed', 'pdf.registrationNeedsUrl'],
  'too-many-bits-for-aes-128': ['not-allowed', 'pdf.tooManyBits'],
  'no-pending-change': ['unknown', 'discovery.noPendingChange'],
  'publication-changed': ['conflict', 'discovery.statementChanged'],
  'two-of-one-name': ['conflict', 'general.duplicateName'],
  'another-replacement': ['conflict', 'cluster.replacementRunning'],
  'another-upgrade': ['conflict', 'upgrade.running'],
  'no-upgrade': ['unknown', 'upgrade.notRunning'],
  'nothing-to-upgrade': ['not-allowed', 'upgrade.upToDate'],
  'too-many': ['not-allowed', 'general.limitReached'],
  'messenger-needs-address': ['not-allowed', 'pdf.messengerAddressMissing'],
  'sms-placeholder-missing': ['malformed', 'sms.placeholderMissing'],
  'sms-secret-missing': ['not-allowed', 'sms.secretMissing'],
  'own-request': ['not-allowed', 'approvals.ownRequest'],
  'wrong-role': ['not-allowed', 'approvals.wrongRole'],
  'not-a-person': ['not-allowed', 'approvals.anonymous'],
  'request-ended': ['expired', 'approvals.closed'],
  'others-wait': ['not-allowed', 'dkim.othersPending'],
  'no-second-person': ['not-allowed', 'approvals.noSecondOperator'],
} satisfies Record<string, [RefusalCode, PlainTextCode]>;

/** Refusals that services rarely pass on. Their texts are keyed by the refusal itself. */
type RareRefusal<Code = PlainTextCode> = Code extends `decider.${infer Refusal}` ? Refusal : never;

/** The refusals that have a text. A service cannot use a decider that has any other. */
export type DeciderRefusal = keyof typeof REFUSALS | RareRefusal;

const isMapped = (reason: DeciderRefusal): reason is keyof typeof REFUSALS => Object.hasOwn(REFUSALS, reason);

export function refusal(reason: DeciderRefusal): AdminRefusal {
  if (!isMapped(reason)) return new AdminRefusal('not-allowed', `decider.${reason}`);
  const [code, text] = REFUSALS[reason];
  return new AdminRefusal(code, text);
}

/** A command whose time defaults to the actor's. */
export type WithOptionalTime<C> = C extends unknown ? Omit<C, 'at'> & { readonly at?: number } : never;

/** Executes a command and waits until the local read models reflect it. Rejects with AdminRefusal. */
export async function perform<C, E extends { readonly type: string }, S, R extends DeciderRefusal>(
  deps: ServiceDeps,
  decider: Decider<C, E, S, R>,
  stream: string,
  command: WithOptionalTime<C>,
  actor: Actor,
): Promise<S> {
  const timedCommand = { ...command, at: command.at ?? actor.atMs } as C;
  const result = await execute(deps.ledger, decider, stream, timedCommand, actor).catch(throwRefusal);
  if (result.kind === 'refused') throw refusal(result.refusal);
  await awaitReadModels(deps).catch((error: Error) => {
    throw new AdminRefusal('unavailable', 'general.savedNotApplied', { cause: toRefusal(error) });
  });
  return result.state;
}

/** Records a setting's new value, unless it has that value already. Rejects with AdminRefusal. */
export async function recordSetting<Value>(
  deps: ServiceDeps,
  setting: Setting<Value, DeciderRefusal>,
  value: NoInfer<Value>,
  actor: Actor,
): Promise<void> {
  await perform(deps, setting, setting.stream, { value }, actor);
}

/** Waits until the read models have reached the head of the event log. */
export async function awaitReadModels(deps: Pick<ServiceDeps, 'ledger' | 'feed'>): Promise<void> {
  const { position } = await deps.ledger.head();
  await deps.feed.waitForPosition(position);
}

/** Converts expected errors of the ledger and the `keys` process to refusals. Other errors are returned unchanged. */
export function toRefusal(error: Error & { code?: string }): Error {
  if (error instanceof AdminRefusal) return error;
  const known = toKnownRefusal(error);
  return known instanceof AdminRefusal && isOutcomeUnknown(error)
    ? new AdminRefusal(known.code, 'general.outcomeUnknown', { cause: known })
    : known;
}

function toUnavailableRefusal(subcode: ErrorSubcode | undefined): AdminRefusal {
  if (subcode === 'hsm-key-lost' || subcode === 'hsm-key-missing')
    return new AdminRefusal('unavailable', 'hsm.keyLost');
  if (subcode === 'hsm-failed') return new AdminRefusal('unavailable', 'hsm.unavailable');
  return new AdminRefusal('unavailable', 'general.processNotResponding');
}

function toKnownRefusal(error: Error & { code?: string }): Error {
  switch (error.code) {
    case 'disconnected':
    case 'unavailable':
      return toUnavailableRefusal(errorSubcode(error));
    case 'version-conflict':
      return new AdminRefusal('conflict', 'general.changed');
    case 'unresolved':
    case 'no-quorum':
    case 'log-damaged':
    case 'quota-full':
    case 'fenced':
      return isMajorityMissing(error.message)
        ? new AdminRefusal('not-writable', 'offline.noMajority')
        : new AdminRefusal('not-writable', 'general.notWritable', { detail: error.message });
    case 'wrong-password':
      return new AdminRefusal('wrong-password', 'input.wrongFilePassword');
    case 'malformed':
    case 'wrong-key-type':
    case 'unsupported':
      return new AdminRefusal('malformed', quotedText(error));
    case 'key-stays':
      return new AdminRefusal('not-allowed', 'hsm.keyStays');
    case 'no-such-key':
      return new AdminRefusal('unknown', 'certificates.noKey');
    default:
      return error;
  }
}

/** For `.catch()`: rethrows the error as a refusal if it is an expected one. */
export function throwRefusal(error: Error): never {
  throw toRefusal(error);
}

export function paginate<T>(
  rows: readonly T[],
  request: { page: number; pageRows: number; order?: string | undefined },
): { rows: T[]; total: number } {
  const offset = request.page * request.pageRows;
  return {
    rows: sortedRows(rows, request.order).slice(offset, offset + request.pageRows),
    total: rows.length,
  };
}

export function matchesSearch(search: string, ...texts: readonly string[]): boolean {
  const searchText = search.toLowerCase();
  return searchText === '' || texts.some((text) => text.toLowerCase().includes(searchText));
}

/** Validates an organisation name entered by an operator. */
export function requireKnownOrganisation(
  { organisations }: Pick<ReadModels, 'organisations'>,
  name: string,
): string {
  if (!organisations.has(name)) throw new AdminRefusal('unknown', 'organisations.notFound');
  return name;
}

/** Records a directory's seat changes, each in the user's stream. */

import type { NewEvent } from '#consensus/event-log.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import type { Decider, Instant } from '#domain/kernel/decider.ts';
import { keyAssignmentDecider, keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import { type UserCommand, userDecider, userStream } from '#domain/users/user.ts';
import { listCertifiedKeys } from '#node/pki/ca/certified-keys.ts';
import { listOwnOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { type CommandMeta, metaForStep, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { SeatChange } from './plan-seats.ts';
import { type BatchDeps, recordInBatches } from './record-in-batches.ts';

export const recordSeats = (
  deps: BatchDeps,
  directory: string,
  changes: readonly SeatChange[],
  meta: CommandMeta,
): Promise<void> =>
  recordInBatches(
    deps,
    sortByDependency(changes),
    metaForStep(meta, 'seats'),
    (change, changeMeta, firstIndex) => buildDrafts(deps.models, directory, change, changeMeta, firstIndex),
  );

/** Orders the changes so that an address is released before someone else takes it. */
function sortByDependency(changes: readonly SeatChange[]): SeatChange[] {
  const changeByReleasedAddress = new Map<string, SeatChange>();
  for (const change of changes) {
    if (change.kind === 'rename') changeByReleasedAddress.set(addressKey(change.before), change);
    if (change.kind === 'retire') changeByReleasedAddress.set(addressKey(change.address), change);
  }
  const sorted = new Set<SeatChange>();
  for (const change of changes) {
    const chain = new Set<SeatChange>();
    let next: SeatChange | undefined = change;
    // If two users swap addresses, the chain is a cycle.
    while (next && !sorted.has(next) && !chain.has(next)) {
      chain.add(next);
      next = next.kind === 'retire' ? undefined : changeByReleasedAddress.get(addressKey(next.address));
    }
    for (const step of [...chain].reverse()) sorted.add(step);
  }
  return [...sorted];
}

function buildDrafts(
  models: ReadModels,
  directory: string,
  change: SeatChange,
  meta: CommandMeta,
  firstIndex: number,
): NewEvent[] {
  const { users } = models;
  const at = meta.atMs;
  const drafts: NewEvent[] = [];
  const decide = <C, E extends { readonly type: string }, S, R extends string>(
    decider: Decider<C, E, S, R>,
    stream: string,
    state: S,
    ...commands: readonly C[]
  ): void => {
    for (const command of commands) {
      const decision = decider.decide(command, state);
      if (decision.kind === 'refused') continue; // A concurrent change; the next sync will see it.
      for (const event of decision.events) {
        drafts.push(toNewEvent(decider, stream, event, meta, firstIndex + drafts.length));
        state = decider.evolve(state, event);
      }
    }
  };
  const decideForUser = (address: string, ...commands: readonly UserCommand[]): void =>
    decide(userDecider, userStream(address), users.getState(addressKey(address)), ...commands);
  const { address } = change;
  if (change.kind === 'retire') {
    decideForUser(address, { type: 'RetireUser', directory, now: null, at });
    return drafts;
  }
  const { id, name } = change.account;
  const link = { directory, id };
  const language = users.findDomain(address)?.settings.language ?? 'en';
  const linkedAccountId = (userAddress: string): string | null => {
    const state = users.getState(addressKey(userAddress));
    return state.status === 'enrolled' && state.link?.directory === directory ? state.link.id : null;
  };
  // A user renamed to this address is not its previous holder, and must not inherit that holder's keys.
  const isHeldByOther = change.kind === 'rename' && ![null, id].includes(linkedAccountId(address));
  if (change.kind !== 'rename' || !change.isManagedElsewhere)
    decideForUser(
      address,
      ...(isHeldByOther ? [{ type: 'RetireUser', directory, now: null, at } as const] : []),
      { type: 'EnrolPerson', address: addressKey(address), name, language, link, at },
      { type: 'LinkUser', link, at },
      ...(name === '' ? [] : [{ type: 'UpdateUser', name, language, at } as const]),
    );
  if (change.kind === 'rename') {
    // Someone else may have the address by now.
    if (linkedAccountId(change.before) === id)
      decideForUser(change.before, { type: 'RetireUser', directory, now: addressKey(address), at });
    const target = addressKey(address);
    const assignCommands = listInheritedKeys(models, change.before).map((key) =>
      assignKeyCommand(target, key, at),
    );
    decide(
      keyAssignmentDecider,
      keyAssignmentStream(target),
      models.keyAssignments.get(target),
      ...assignCommands,
    );
  }
  return drafts;
}

const assignKeyCommand = (target: string, key: string, at: Instant) =>
  ({ type: 'AssignKey', target, key, at }) as const;

/** The keys of the old address, which external senders keep using. */
function listInheritedKeys(models: ReadModels, address: string): string[] {
  const certificates = listCertifiedKeys(models, address).map(({ certificate }) => certificate.facts);
  return [
    ...certificates.filter(({ usages }) => usages.includes('encrypt')).map(({ sha256 }) => `smime/${sha256}`),
    ...listOwnOpenPgpKeys(models, address).map(({ fingerprint }) => `openpgp/${fingerprint}`),
    ...models.keyAssignments.listAssignedKeys(address, false).map(({ key }) => key),
  ];
}

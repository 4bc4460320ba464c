/**
 * The erasure of what is held about one address: begun with a list of what goes, ended with a statement of what went and what
 * remains. The list comes first, so that any gateway can finish an erasure that broke off.
 *
 * Stream `erasure/<address>`. The things themselves are erased in their own streams; their secrets by deleting data keys.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const erasureStream = (address: string): string => `erasure/${addressKey(address)}`;

/** Named in the log: names stay. In the order in which they go: first what could make more of the others. */
export const ERASED_KINDS = [
  'seat',
  'request',
  'deputy',
  'assignment',
  'own-certificate',
  'certificate',
  'openpgp-key',
  'private-key',
  'profile',
  'pdf-password',
  'mailbox',
  'list-row',
  'data-key',
] as const;
export type ErasedKind = (typeof ERASED_KINDS)[number];

/** Ids of the things of each kind; a kind of which there is none is left out. */
export type Erasable = { readonly [Kind in ErasedKind]?: readonly string[] };

/** What an erasure cannot take, or must not. */
export type RemainingKind =
  | 'log'
  | 'backups'
  | 'traces'
  | 'decisions'
  | 'memory'
  | 'cluster'
  | 'webmail-servers'
  | 'mailbox-lock'
  | 'waiting-mail'
  | 'hsm-key'
  | 'exported-key'
  | 'shared-key'
  | 'blocked-key'
  | 'foreign-certificate'
  | 'partner-password'
  | 'directory'
  | 'rules';

export interface Remaining {
  readonly kind: RemainingKind;
  /** How many; of `traces` and `decisions` the days; 0 where nothing is counted. */
  readonly count: number;
  /** Of directories, of keys in a security module. */
  readonly names: readonly string[];
}

interface Findings {
  readonly address: string;
  readonly goes: Erasable;
  readonly remains: readonly Remaining[];
}

export type ErasureCommand =
  /** Also for more that was found while it is under way. */
  | ({ readonly type: 'BeginErasure'; readonly at: Instant } & Findings)
  | { readonly type: 'EndErasure'; readonly statement: readonly string[]; readonly at: Instant };

export interface AddressErased {
  readonly type: 'AddressErased';
  readonly address: string;
  /** Lines of English: signed with the event, and the text of the proof. */
  readonly statement: readonly string[];
  readonly at: Instant;
}

export type ErasureEvent =
  | ({ readonly type: 'ErasureBegun'; readonly at: Instant } & Findings)
  | AddressErased;

export interface ErasureInProgress extends Findings {
  /** When something was last found. */
  readonly at: Instant;
}

/** State: null while none is under way. */
export const erasureDecider: Decider<ErasureCommand, ErasureEvent, ErasureInProgress | null, 'unknown'> = {
  zero: null,
  decide,
  evolve(before, event) {
    if (event.type === 'AddressErased') return null;
    const { address, at } = event;
    // What was seen first knows most: a key that is erased is not found to be shared any more.
    const later = event.remains.filter(({ kind }) => !before?.remains.some((item) => item.kind === kind));
    const remains = [...(before?.remains ?? []), ...later];
    return { address, at, remains, goes: together(before?.goes ?? {}, event.goes) };
  },
  schemas: { ErasureBegun: 1, AddressErased: 1 },
};

function decide(command: ErasureCommand, state: ErasureInProgress | null): Decision<ErasureEvent, 'unknown'> {
  const { at } = command;
  if (command.type === 'EndErasure') {
    if (state === null) return accept();
    return accept({ type: 'AddressErased', address: state.address, statement: command.statement, at });
  }
  const { address, goes, remains } = command;
  if (state === null && !hasErasableData(command)) return refuse('unknown');
  if (state !== null && countsOf(goes).length === 0) return accept();
  return accept({ type: 'ErasureBegun', address, goes, remains, at });
}

/** A key that serves two addresses goes with the second, so the first must be erasable even if it has nothing else. */
export const hasErasableData = ({ goes, remains }: Omit<Findings, 'address'>): boolean =>
  countsOf(goes).length > 0 || remains.some(({ kind }) => kind === 'shared-key');

function together(item: Erasable, other: Erasable): Erasable {
  const all = ERASED_KINDS.map(
    (kind) => [kind, [...new Set([...(item[kind] ?? []), ...(other[kind] ?? [])])]] as const,
  );
  return Object.fromEntries(all.filter(([, ids]) => ids.length > 0));
}

export function countsOf(goes: Erasable): { readonly kind: ErasedKind; readonly count: number }[] {
  return ERASED_KINDS.map((kind) => ({ kind, count: goes[kind]?.length ?? 0 })).filter(
    ({ count }) => count > 0,
  );
}

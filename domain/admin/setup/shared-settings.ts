/**
 * Settings that the gateways of a cluster share (docs/development/adr/0018-settings.md).
 *
 * Stream `shared-settings`. A value applies to the cluster, to a site or to one gateway, and the narrowest scope wins.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { ChangedEntry } from './settings-record.ts';

export const SHARED_SETTINGS_STREAM = 'shared-settings';

export interface SharedValue {
  /** `cluster`, `site:NAME` or `gateway:NAME`. */
  readonly scope: string;
  /** The dotted name, such as `send.routes`. */
  readonly name: string;
  /** The value as YAML. */
  readonly value: string;
}

export interface SharedChange extends ChangedEntry {
  readonly scope: string;
}

export interface GatewayLocation {
  readonly node: string;
  readonly site: string;
}

export interface SharedSettings {
  /** Whether operators' changes go to the cluster unless they name a scope. */
  readonly isDefault: boolean;
  /** Counts the changes, including rollbacks. */
  readonly revision: number;
  readonly values: readonly SharedValue[];
  /** The last change, and the gateway on which it was made. If it was rolled back, `problem` says why. */
  readonly last: {
    readonly gateway: string;
    readonly atMs: Instant;
    readonly entries: readonly SharedChange[];
    readonly problem: string | null;
  } | null;
}

type SharedSettingsCommand = Timed<
  | {
      type: 'ChangeSharedSettings';
      gateway: string;
      /** The revision against which the values were validated. */
      revision: number;
      /** An empty value removes the entry from its scope. */
      values: readonly SharedValue[];
      setAsDefault: boolean;
    }
  | { type: 'RollBackSharedSettings'; revision: number; problem: string }
>;

type SharedSettingsEvent = Timed<
  | { type: 'SettingsSharingEnabled' }
  | { type: 'SharedSettingsChanged'; gateway: string; entries: readonly SharedChange[] }
  | { type: 'SharedSettingsRolledBack'; problem: string }
>;

/** The scopes that apply to a gateway, narrowest first. */
export const applicableScopes = ({ node, site }: GatewayLocation): string[] => [
  `gateway:${node}`,
  ...(site === '' ? [] : [`site:${site}`]),
  'cluster',
];

/** The value of each name that applies to a gateway. */
export function resolveSharedValues(
  values: readonly SharedValue[],
  location: GatewayLocation,
): SharedValue[] {
  const widestFirst = applicableScopes(location)
    .reverse()
    .flatMap((scope) => values.filter((value) => value.scope === scope));
  return [...new Map(widestFirst.map((value) => [value.name, value])).values()];
}

const isSameEntry = (a: Omit<SharedValue, 'value'>, b: Omit<SharedValue, 'value'>): boolean =>
  a.scope === b.scope && a.name === b.name;

/** An empty value removes the entry from its scope. */
export const applySharedValues = (
  values: readonly SharedValue[],
  changes: readonly SharedValue[],
): SharedValue[] =>
  changes
    .reduce(
      (merged, change) => [...merged.filter((existing) => !isSameEntry(existing, change)), change],
      [...values],
    )
    .filter(({ value }) => value !== '');

export function diffSharedValues(
  before: readonly SharedValue[],
  after: readonly SharedValue[],
): SharedChange[] {
  const entries = [...after, ...before.filter((old) => !after.some((value) => isSameEntry(old, value)))];
  return entries
    .map((entry) => {
      const findValue = (values: readonly SharedValue[]): string =>
        values.find((value) => isSameEntry(value, entry))?.value ?? '';
      return { scope: entry.scope, name: entry.name, before: findValue(before), after: findValue(after) };
    })
    .filter((change) => change.before !== change.after);
}

const toValues = (entries: readonly SharedChange[], side: 'before' | 'after'): SharedValue[] =>
  entries.map((entry) => ({ scope: entry.scope, name: entry.name, value: entry[side] }));

export const sharedSettingsDecider: Decider<
  SharedSettingsCommand,
  SharedSettingsEvent,
  SharedSettings,
  'settings-changed'
> = {
  initialState: { isDefault: false, revision: 0, values: [], last: null },
  decide(command, { isDefault, revision, values, last }) {
    const { at } = command;
    if (command.type === 'RollBackSharedSettings')
      return command.revision === revision && last?.problem === null
        ? accept({ type: 'SharedSettingsRolledBack', problem: command.problem, at })
        : accept();
    const entries = diffSharedValues(values, applySharedValues(values, command.values));
    if (entries.length > 0 && command.revision !== revision) return refuse('settings-changed');
    const events: SharedSettingsEvent[] = [];
    if (command.setAsDefault && !isDefault) events.push({ type: 'SettingsSharingEnabled', at });
    if (entries.length > 0)
      events.push({ type: 'SharedSettingsChanged', gateway: command.gateway, entries, at });
    return accept(...events);
  },
  evolve(state, event) {
    const { values, last } = state;
    const revision = state.revision + 1;
    switch (event.type) {
      case 'SettingsSharingEnabled':
        return { ...state, isDefault: true };
      case 'SharedSettingsChanged': {
        const { gateway, entries, at } = event;
        const changed = applySharedValues(values, toValues(entries, 'after'));
        return { ...state, revision, values: changed, last: { gateway, atMs: at, entries, problem: null } };
      }
      case 'SharedSettingsRolledBack': {
        const restored = applySharedValues(values, toValues(last?.entries ?? [], 'before'));
        return { ...state, revision, values: restored, last: last && { ...last, problem: event.problem } };
      }
    }
  },
  schemas: { SettingsSharingEnabled: 1, SharedSettingsChanged: 2, SharedSettingsRolledBack: 1 },
  minSchemaVersion: (event) =>
    event.type === 'SharedSettingsChanged' && event.entries.some(needsSchema2) ? 2 : 1,
};

/** Earlier releases reject shared settings that include `webmail`, a proxy with a user, or a route with OAuth. */
function needsSchema2({ name, after }: SharedChange): boolean {
  return (
    name === 'webmail' ||
    (name === 'fetch.proxy' && /\buser\b/.test(after)) ||
    (name === 'send.routes' && /\boauth["']?\s*:/.test(after))
  );
}

/** Turns an operator's request into validated changes to `sealgate.yaml` and to the cluster's shared settings. */

import { existsSync } from 'node:fs';
import {
  applySharedValues,
  diffSharedValues,
  resolveSharedValues,
  type SharedSettings,
  type SharedValue,
} from '#domain/admin/setup/shared-settings.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import { isCommon, isShareable } from '#node/platform/config/declared-settings.ts';
import { loadSettingsText, type SettingsDraft } from '#node/platform/config/edit-settings.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { isOffInDemoMode } from '#node/platform/config/merge-shared.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { readSharedFile } from '#node/platform/config/shared-file.ts';
import { createGuardedDraft, guardSharedValue, withSettingsErrors } from './guarded-draft.ts';
import { findHostAddress, findSharingProblem } from './host-parts.ts';
import { createValueLookup, diffDraft, formatValue, toYaml } from './settings-entries.ts';
import type { ScopedChange } from './settings-types.ts';

export interface RequestedChange extends EntryChange {
  /** `file`, or a scope of the shared settings. See `defaultScope`. */
  readonly scope?: string | undefined;
}

export interface ChangePlan {
  readonly draft: SettingsDraft;
  /** The shared values that the operator asked for, even if the event log already has them. */
  readonly requested: readonly SharedValue[];
  /** The shared values to record, and the revision that they are based on. */
  readonly values: readonly SharedValue[];
  readonly revision: number;
  readonly difference: readonly ScopedChange[];
}

export const isMember = ({ data }: Settings): boolean => existsSync(dataLayout(data).clusterFile);

export const notMemberError = (): AdminRefusal =>
  new AdminRefusal('not-allowed', quotedText(clusterRefusalError('not-formed')));

/** Where a change goes if it names no scope. `source` is where the value comes from now. */
export function defaultScope(
  name: string,
  source: string,
  shared: SharedSettings,
  running: Settings,
): string {
  if (!isShareable(name) || (running.tryOut && isOffInDemoMode(name))) return 'file';
  if (shared.values.some((value) => value.name === name && value.scope === 'cluster')) return 'cluster';
  if (source !== 'default') return source;
  return shared.isDefault && isCommon(name) && !running.tryOut ? 'cluster' : 'file';
}

/** For the setup wizard, whose answers must take effect on this gateway: each value is changed where it comes from. */
export function scopeToSource(
  changes: readonly EntryChange[],
  lookup: ReturnType<typeof createValueLookup>,
  shared: SharedSettings,
  running: Settings,
): RequestedChange[] {
  return changes.map((change) => {
    const name = change.path.join('.');
    const { source } = lookup(name);
    if (running.tryOut || findHostAddress(name, change.value)) return { ...change, scope: 'file' };
    return { ...change, scope: source === 'default' ? defaultScope(name, source, shared, running) : source };
  });
}

/** The value that applies in a scope, which may be inherited from the cluster. Empty for the default. */
function valueInScope(values: readonly SharedValue[], { scope, name }: Omit<SharedValue, 'value'>): string {
  const [, kind, target = ''] = /^(\w+):?(.*)$/.exec(scope) ?? [];
  const gateway = { node: kind === 'gateway' ? target : '', site: kind === 'site' ? target : '' };
  return resolveSharedValues(values, gateway).find((value) => value.name === name)?.value ?? '';
}

function toSharedValue(change: RequestedChange, scope: string, shared: SharedSettings, running: Settings) {
  const name = change.path.join('.');
  const value = { scope, name, value: toYaml(change.value) };
  if (!isMember(running)) throw notMemberError();
  if (change.value === undefined) return value;
  guardSharedValue(running, name, valueInScope(shared.values, value), value.value, () => {
    const address = scope.startsWith('gateway:') ? undefined : findHostAddress(name, change.value);
    const addressProblem =
      address &&
      `${name}: only one gateway can listen on ${address}. Use 0.0.0.0, or set the value for that gateway alone`;
    return findSharingProblem(value) ?? addressProblem ?? null;
  });
  return value;
}

/** Throws AdminRefusal. `shared` is the state of the event log, which this gateway may have failed to apply. */
export function planChange(
  running: Settings,
  shared: SharedSettings,
  changes: readonly RequestedChange[],
): ChangePlan {
  const applied = withSettingsErrors(() => readSharedFile(running.data)).values;
  const lookup = createValueLookup(
    withSettingsErrors(() => loadSettingsText(running)),
    shared.values,
  );
  const scoped = changes.map((change) => {
    const name = change.path.join('.');
    return { change, scope: change.scope ?? defaultScope(name, lookup(name).source, shared, running) };
  });
  const local = scoped.filter(({ scope }) => scope === 'file').map(({ change }) => change);
  const requested = scoped
    .filter(({ scope }) => scope !== 'file')
    .map(({ change, scope }) => toSharedValue(change, scope, shared, running));
  const next = applySharedValues(shared.values, requested);
  const draft = createGuardedDraft(running, local, {
    before: applied,
    after: applySharedValues(applied, requested),
  });
  const lookupDefault = createValueLookup('');
  const changed = diffSharedValues(shared.values, next);
  const sharedDifference = changed.map(({ scope, name }) => {
    const formatInScope = (values: readonly SharedValue[]): string =>
      valueInScope(values, { scope, name }) || formatValue(lookupDefault(name).value);
    return { name, before: formatInScope(shared.values), after: formatInScope(next), scope };
  });
  return {
    draft,
    requested,
    values: changed.map(({ scope, name, after }) => ({ scope, name, value: after })),
    revision: shared.revision,
    difference: [...diffDraft(draft), ...sharedDifference],
  };
}

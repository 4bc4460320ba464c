/** Plans the move of this gateway's settings from `sealgate.yaml` into the event log. Its own behaviour never changes. */
import { isDeepStrictEqual } from 'node:util';
import {
  applySharedValues,
  diffSharedValues,
  type SharedSettings,
  type SharedValue,
} from '#domain/admin/setup/shared-settings.ts';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import { ENTRY_NAMES, isCommon } from '#node/platform/config/declared-settings.ts';
import { draftSettings, type SettingsDraft } from '#node/platform/config/edit-settings.ts';
import { isPlainObject, withEntry } from '#node/platform/config/entry-paths.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { effectiveValue, findSharingProblem, type SplitEntry, splitEntry } from './host-parts.ts';
import { createValueLookup, formatValue, parseWrittenSettings, toYaml } from './settings-entries.ts';
import type { ShareRow, ShareTarget } from './settings-types.ts';

interface ShareDraft {
  readonly rows: readonly ShareRow[];
  readonly draft: SettingsDraft;
  /** The shared values to record. */
  readonly values: readonly SharedValue[];
}

interface ShareOptions {
  /** Where values go that differ from the cluster's. If absent, they stay in the file. */
  readonly differing?: ShareTarget | undefined;
  /** True if no other gateway relies on the defaults, so entries without a shared value can be set cluster-wide. */
  readonly isFirstToShare: boolean;
}

/** Also removes the sections that the changes leave empty. */
function withoutEmptySections(rawSettings: unknown, changes: readonly EntryChange[]): EntryChange[] {
  const after = changes.reduce((document, { path, value }) => withEntry(document, path, value), rawSettings);
  const sections = new Set(changes.filter(({ path }) => path.length > 1).map(({ path }) => path[0] ?? ''));
  const empty = [...sections].filter((key) => isDeepStrictEqual(valueAt(after, [key]), {}));
  return [...changes, ...empty.map((key) => ({ path: [key], value: undefined }))];
}

/** Throws SettingsError. This gateway must be running with `shared`. */
export const planShare = (running: Settings, shared: SharedSettings, options: ShareOptions): ShareDraft =>
  new SharePlanner(running, shared, options).plan();

/** Moves one entry at a time, and collects the changes to the file and to the shared values. */
class SharePlanner {
  readonly #running: Settings;
  readonly #shared: SharedSettings;
  readonly #options: ShareOptions;
  /** The settings as the file has them now. */
  readonly #current: Settings;
  readonly #rawSettings: unknown;
  readonly #lookupInherited: ReturnType<typeof createValueLookup>;
  #changes: readonly EntryChange[] = [];
  #values: SharedSettings['values'];

  constructor(running: Settings, shared: SharedSettings, options: ShareOptions) {
    const { before: text, settings: current } = draftSettings(running, []);
    this.#running = running;
    this.#shared = shared;
    this.#options = options;
    this.#current = current;
    this.#rawSettings = parseWrittenSettings(text);
    if (options.differing === 'site' && current.cluster.site === '')
      throw new SettingsError('This gateway has no site: set cluster.site in sealgate.yaml.');
    this.#lookupInherited = createValueLookup(
      toYaml({ node: current.node, cluster: { site: current.cluster.site } }),
      shared.values,
    );
    this.#values = shared.values;
  }

  plan(): ShareDraft {
    const rows = ENTRY_NAMES.filter(isCommon).flatMap((name) => this.#planEntry(name) ?? []);
    const draft = draftSettings(this.#running, withoutEmptySections(this.#rawSettings, this.#changes), {
      before: this.#shared.values,
      after: this.#values,
    });
    const changed = diffSharedValues(this.#shared.values, this.#values);
    return { rows, draft, values: changed.map(({ scope, name, after }) => ({ scope, name, value: after })) };
  }

  /** Adopts the step if the gateway would behave as before. */
  #tryAdopt(name: string, step: readonly EntryChange[], added: readonly SharedValue[]): boolean {
    const after = applySharedValues(this.#values, added);
    try {
      const { settings } = draftSettings(this.#running, [...this.#changes, ...step], {
        before: this.#shared.values,
        after,
      });
      if (!isDeepStrictEqual(effectiveValue(settings, name), effectiveValue(this.#current, name)))
        return false;
    } catch (error) {
      if (error instanceof SettingsError) return false;
      throw error;
    }
    this.#changes = [...this.#changes, ...step];
    this.#values = after;
    return true;
  }

  #planEntry(name: string): ShareRow | null {
    const split = splitEntry(name, this.#rawSettings, this.#current);
    if (split === null) return null;
    const row = {
      name,
      value: formatValue(valueAt(this.#rawSettings, name.split('.'))),
      scope: null,
      because: null,
    };
    if (typeof split === 'string') return { ...row, action: 'kept', because: split };
    if (findSharingProblem({ name, value: toYaml(split.shared) }) !== null)
      return { ...row, action: 'kept', because: 'password' };
    const isUnchanged = split.changes.every((change) =>
      isDeepStrictEqual(valueAt(this.#rawSettings, change.path), change.value),
    );
    const { source, value: inherited } = this.#lookupInherited(name);
    // An entry that stays in the file as a whole is shared as a copy.
    const isCopy = split.changes.length === 0;
    if (isCopy && isDeepStrictEqual(inherited, split.shared)) return null;
    // A section that was shared before has only this host's parts left.
    if (!isCopy && isUnchanged && source !== 'default' && isPlainObject(split.shared)) return null;
    // This host's own parts can make the value look equal although the other gateways would lack it.
    const isMissing = isPlainObject(split.shared)
      ? source === 'default'
      : name === 'web.tls' && inherited !== split.shared;
    if (!isCopy && !isMissing && this.#tryAdopt(name, split.changes, []))
      return isUnchanged ? null : { ...row, action: 'dropped' };
    const target = source === 'default' && this.#options.isFirstToShare ? 'cluster' : this.#options.differing;
    return this.#planSharedValue(row, split, target);
  }

  /** Plans an entry whose value the cluster does not have. Without a `target`, it stays in the file. */
  #planSharedValue(
    row: Omit<ShareRow, 'action'>,
    split: SplitEntry,
    target: ShareTarget | undefined,
  ): ShareRow {
    const { name } = row;
    const sharedRow = { ...row, value: formatValue(split.shared) };
    if (target === undefined)
      return {
        ...sharedRow,
        action: 'differs',
        clusterValue: formatValue(this.#lookupInherited(name).value),
      };
    const ownScope = `gateway:${this.#current.node}`;
    const scopes = { cluster: 'cluster', site: `site:${this.#current.cluster.site}`, gateway: ownScope };
    const scope = scopes[target];
    const added = [
      { scope: ownScope, name, value: '' },
      { scope, name, value: toYaml(split.shared) },
    ];
    return this.#tryAdopt(name, split.changes, added)
      ? { ...sharedRow, action: 'shared', scope }
      : { ...row, action: 'kept', because: 'would-change' };
  }
}

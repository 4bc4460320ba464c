/** Compares the settings that the gateways run with. They exchange digests, never values. */
import { z } from 'zod';
import { applicableScopes, type SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { ENTRY_NAMES, isCommon, isShareable } from '#node/platform/config/declared-settings.ts';
import { loadSettingsText } from '#node/platform/config/edit-settings.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import type { Progress } from './follow-shared.ts';
import { comparableValue, withoutPasswordFiles } from './host-parts.ts';
import { hashValue, listFileEntries, type ReportEntry, reportEntrySchema } from './report-files.ts';
import { createValueLookup } from './settings-entries.ts';
import type { GatewayDifference, GatewaySettings, OverriddenSetting } from './settings-types.ts';

export const reportSchema = z.object({
  revision: z.number(),
  state: z.enum(['applied', 'waiting', 'restarting', 'failed', 'restart-needed']),
  problem: z.string(),
  site: z.string(),
  /** By entry name. */
  entries: z.record(z.string(), reportEntrySchema),
});

type Report = z.infer<typeof reportSchema>;

export interface GatewayReport {
  readonly name: string;
  readonly site: string;
  /** Known to be down, and therefore not queried. */
  readonly isDown: boolean;
  readonly report: Report | null;
}

function createSourceLookup(running: Settings, values: readonly SharedValue[]): (name: string) => string {
  try {
    const lookup = createValueLookup(loadSettingsText(running), values);
    return (name) => lookup(name).source;
  } catch (error) {
    if (error instanceof SettingsError) return () => 'file';
    throw error;
  }
}

export function buildSettingsReport(
  running: Settings,
  values: readonly SharedValue[],
  progress: Progress,
): Report {
  const getSource = createSourceLookup(running, values);
  const entries = ENTRY_NAMES.filter(isShareable).map((name): [string, ReportEntry] => {
    const source = getSource(name);
    if (!isCommon(name)) return [name, { source }];
    const value = comparableValue(running, name);
    return [
      name,
      { source, digest: hashValue(value), effectiveDigest: hashValue(withoutPasswordFiles(value)) },
    ];
  });
  return {
    ...progress,
    site: running.cluster.site,
    entries: {
      ...Object.fromEntries(entries),
      // These are not shared settings, but decide whether a gateway can deliver.
      tryOut: { source: 'file', digest: hashValue(running.tryOut) },
      ...Object.fromEntries(listFileEntries(running)),
    },
  };
}

/** Leaves out overrides for a site or gateway, and gateways that are about to restart with the current settings. */
export function findDifferences(gateways: readonly GatewayReport[], revision: number): GatewayDifference[] {
  const settled = gateways.flatMap(({ name, report }) =>
    report?.revision === revision && !['waiting', 'restarting'].includes(report.state)
      ? [{ name, report }]
      : [],
  );
  const names = new Set(settled.flatMap(({ report }) => Object.keys(report.entries)));
  return [...names].flatMap((name) => {
    const entries = settled.flatMap(({ name: gateway, report }) => {
      const entry = report.entries[name];
      return entry === undefined || isOverride(entry) ? [] : [{ gateway, ...entry }];
    });
    return compareEntries(name, entries) ?? [];
  });
}

/** Its source is `site:NAME` or `gateway:NAME`. */
const isOverride = ({ source }: ReportEntry): boolean => source.includes(':');

type GatewayEntry = ReportEntry & { readonly gateway: string };

const listGateways = (entries: readonly GatewayEntry[]): string[] =>
  entries.map(({ gateway }) => gateway).sort();

/** Null if the gateways agree, and none lacks a file that it needs. */
function compareEntries(name: string, entries: readonly GatewayEntry[]): GatewayDifference | null {
  const compared = entries.filter(({ digest }) => digest !== undefined);
  const haveEffectiveDigests = compared.every(({ effectiveDigest }) => effectiveDigest !== undefined);
  const byDigest = Map.groupBy(compared, (entry) =>
    haveEffectiveDigests ? entry.effectiveDigest : entry.digest,
  );
  const lacking = entries.filter(({ lacks }) => lacks !== undefined);
  if (byDigest.size < 2 && !lacking.some(({ lacks }) => lacks === 'required')) return null;
  return {
    name,
    groups: [...byDigest.values()].map(listGateways).sort(),
    ...(lacking.length > 0 && { missingOn: listGateways(lacking) }),
  };
}

/** The gateways in a value's scope on which their file or a narrower scope takes precedence. */
export function findOverrides(
  gateways: readonly GatewayReport[],
  values: readonly Omit<SharedValue, 'value'>[],
): OverriddenSetting[] {
  return values.flatMap(({ scope, name }) =>
    gateways.flatMap(({ name: gateway, site, report }) => {
      const scopes = ['file', ...applicableScopes({ node: gateway, site: report?.site ?? site })];
      const source = report?.entries[name]?.source ?? 'default';
      const narrower = scopes.slice(0, Math.max(0, scopes.indexOf(scope)));
      return narrower.includes(source) ? [{ gateway, name, by: source }] : [];
    }),
  );
}

export function toGatewaySettings(
  { name, site, isDown, report }: GatewayReport,
  revision: number,
): GatewaySettings {
  if (report === null) return { name, site, state: isDown ? 'down' : 'no-response', problem: '' };
  const state = report.revision === revision ? report.state : 'waiting';
  return { name, site: report.site, state, problem: report.problem };
}

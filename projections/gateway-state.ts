/**
 * The gateway's state at one log position, for auditors: everything that affects mail, as JSON rows. It contains no
 * secrets or password hashes.
 */
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ReadModels } from './read-models.ts';
import { SECTION_ROWS } from './section-rows.ts';
import { SettingStreams } from './setting-streams.ts';
import type { StateRow } from './state-row.ts';

export type StateSection = keyof typeof SECTION_ROWS;
export const STATE_SECTIONS = Object.keys(SECTION_ROWS) as readonly StateSection[];

export interface GatewayState extends Readonly<Record<StateSection, readonly StateRow[]>> {
  /** The position of the last event applied, in decimal. */
  readonly position: string;
  /** The common rule set. Those of organisations are in `rules`. */
  readonly ruleBook: {
    readonly position: string;
    readonly atMs: number;
    readonly by: string;
    readonly reason: string;
    /** The rule set itself. */
    readonly book: RuleSet;
  } | null;
}

export function sectionRows(
  section: StateSection,
  { models, settings }: { readonly models: ReadModels; readonly settings: SettingStreams },
): readonly StateRow[] {
  return SECTION_ROWS[section](models, settings);
}

export function buildGatewayState(models: ReadModels, settings = new SettingStreams()): GatewayState {
  const { published } = models.policy;
  const sections = STATE_SECTIONS.map((section) => [section, sectionRows(section, { models, settings })]);
  return {
    position: String(models.position),
    ruleBook: published && { ...published, position: String(published.position) },
    ...(Object.fromEntries(sections) as Record<StateSection, readonly StateRow[]>),
  };
}

/** A row that was added, removed or changed between two states. */
export interface RowDifference {
  readonly section: StateSection;
  readonly id: string;
  readonly kind: 'added' | 'removed' | 'changed';
  /** For a changed row, the fields that differ. */
  readonly fields: readonly { readonly name: string; readonly before: unknown; readonly after: unknown }[];
}

export function diffSection(
  section: StateSection,
  before: readonly StateRow[],
  after: readonly StateRow[],
): RowDifference[] {
  const earlier = new Map(before.map((row) => [row.id, row]));
  const later = new Map(after.map((row) => [row.id, row]));
  const differences: RowDifference[] = [];
  for (const { id } of before) {
    if (!later.has(id)) differences.push({ section, id, kind: 'removed', fields: [] });
  }
  for (const row of after) {
    const old = earlier.get(row.id);
    if (!old) {
      differences.push({ section, id: row.id, kind: 'added', fields: [] });
      continue;
    }
    if (old === row) continue;
    const fields = Object.keys({ ...old, ...row })
      .filter((name) => old[name] !== row[name] && JSON.stringify(old[name]) !== JSON.stringify(row[name]))
      .map((name) => ({ name, before: old[name], after: row[name] }));
    if (fields.length > 0) differences.push({ section, id: row.id, kind: 'changed', fields });
  }
  return differences;
}

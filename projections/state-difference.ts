/**
 * What differs between two states of the gateway: rows that came, went or changed, and in what.
 */
import type { StateSection } from './gateway-state.ts';
import type { StateRow } from './state-row.ts';

export interface RowDifference {
  readonly section: StateSection;
  readonly id: string;
  readonly kind: 'added' | 'removed' | 'changed';
  /** Of a changed row: the fields that differ. */
  readonly fields: readonly { readonly name: string; readonly before: unknown; readonly after: unknown }[];
}

export function sectionDifference(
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

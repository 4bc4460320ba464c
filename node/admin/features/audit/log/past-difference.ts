/** The difference between two points in time, as the admin UI shows it. */

import { stringify } from 'yaml';
import { categorizeEvent } from '#node/admin/audit/event-category.ts';
import type { Changes } from '#node/admin/audit/past-state.ts';
import type { ChangeRow } from '#node/admin/audit/row-causes.ts';
import type { RowDifference, StateSection } from '#projections/gateway-state.ts';
import type { StateRow } from '#projections/state-row.ts';

export interface Difference {
  /** `atMs` is the time of the last included event; null before the first event. */
  readonly from: { readonly position: string; readonly atMs: number | null };
  readonly to: Difference['from'];
  /** Number of events between the two points. */
  readonly events: number;
  /** Number of rows that differ. If there are very many, `rows` holds only the first ones of each section. */
  readonly total: number;
  readonly rows: readonly (Omit<RowDifference, 'fields'> & {
    /** The row's owner or subject if `id` does not show it; otherwise empty. */
    readonly name: string;
    /** The row as YAML; empty if it did not exist. */
    readonly before: string;
    readonly after: string;
    /** The events that caused the difference, oldest first. `earlierEvents` counts older ones that are omitted. */
    readonly events: readonly ChangeRow[];
    readonly earlierEvents: number;
    /** None of the events is a change made by an operator or an API token. */
    readonly isAutomatic: boolean;
  })[];
}

const ROWS_MAX = 1000; // Per section. More means a bulk import; the command line shows all rows.
const EVENTS_MAX = 10; // The newest events per row.

/** Gives each row as text before and after, with who changed it and why. */
export function toDifference({ from, to, differences, streams }: Changes): Difference {
  const sections = [...Map.groupBy(differences, ({ section }) => section)];
  const indexRows = (state: Changes['from'], section: StateSection) =>
    new Map(state[section].map((row) => [row.id, row]));
  return {
    from: { position: from.position, atMs: from.atMs },
    to: { position: to.position, atMs: to.atMs },
    events: streams.reduce((sum, { events }) => sum + events.length, 0),
    total: differences.length,
    rows: sections.flatMap(([section, sectionDifferences]) => {
      const earlier = indexRows(from, section);
      const later = indexRows(to, section);
      // Thousands of renewals must not displace one manual change.
      const ranked =
        sectionDifferences.length > ROWS_MAX
          ? sectionDifferences.toSorted(
              (a, b) => Number(isAutomatic(a.events)) - Number(isAutomatic(b.events)),
            )
          : sectionDifferences;
      return ranked.slice(0, ROWS_MAX).map(({ id, kind, events }) => ({
        section,
        id,
        name: rowDisplayName(later.get(id) ?? earlier.get(id)),
        kind,
        before: formatRow(earlier.get(id)),
        after: formatRow(later.get(id)),
        events: events.slice(-EVENTS_MAX),
        earlierEvents: Math.max(0, events.length - EVENTS_MAX),
        isAutomatic: isAutomatic(events),
      }));
    }),
  };
}

const isAutomatic = (events: readonly ChangeRow[]): boolean =>
  events.length > 0 && events.every((event) => categorizeEvent(event) !== 'changes');

/** The row's owner or subject, for rows whose ID is a fingerprint or random. */
const rowDisplayName = (row: StateRow | undefined): string =>
  String(row?.addresses ?? '') || String(row?.owner ?? row?.subject ?? row?.act ?? '');

const isTimeField = (name: string): boolean =>
  name.endsWith('AtMs') || /^(since|from|until|notBefore|notAfter)Ms$/.test(name);

function formatRow(row: StateRow | undefined): string {
  if (!row) return '';
  const fields = Object.entries(row).map(([name, value]) => {
    if (!isTimeField(name)) return [name, value];
    return [name.slice(0, -'Ms'.length), typeof value === 'number' ? new Date(value).toISOString() : value];
  });
  return stringify(Object.fromEntries(fields), { aliasDuplicateObjects: false });
}

/** The difference of two moments as the page shows it: each row as text before and after, with who changed it and why. */
import { stringify } from 'yaml';
import type { Changes } from '#node/admin/audit/past-state.ts';
import type { StateSection } from '#projections/gateway-state.ts';
import type { StateRow } from '#projections/state-row.ts';
import type { Difference } from './past-types.ts';

const ROWS_MAX = 1000; // Of one section. More is a mass import, which nobody reads on a page; the command line has all.
const EVENTS_MAX = 10; // Of one row: the newest.

export function differenceView({ from, to, differences, streams }: Changes): Difference {
  const sections = [...Map.groupBy(differences, ({ section }) => section)];
  const rowsOf = (state: Changes['from'], section: StateSection) =>
    new Map(state[section].map((row) => [row.id, row]));
  return {
    from: { position: from.position, atMs: from.atMs },
    to: { position: to.position, atMs: to.atMs },
    events: streams.reduce((sum, { events }) => sum + events.length, 0),
    total: differences.length,
    rows: sections.flatMap(([section, all]) => {
      const [earlier, later] = [rowsOf(from, section), rowsOf(to, section)];
      return all.slice(0, ROWS_MAX).map(({ id, kind, events }) => ({
        section,
        id,
        name: nameOf(later.get(id) ?? earlier.get(id)),
        kind,
        before: textOf(earlier.get(id)),
        after: textOf(later.get(id)),
        events: events.slice(-EVENTS_MAX),
        earlierEvents: Math.max(0, events.length - EVENTS_MAX),
      }));
    }),
  };
}

/** Whose it is, where the id is a fingerprint or a random one. */
const nameOf = (row: StateRow | undefined): string =>
  String(row?.addresses ?? '') || String(row?.owner ?? row?.subject ?? row?.act ?? '');

function textOf(row: StateRow | undefined): string {
  if (!row) return '';
  const fields = Object.entries(row).map(([name, value]) =>
    name.endsWith('AtMs') || /^(since|from|until|notBefore|notAfter)Ms$/.test(name)
      ? [name.slice(0, -2), typeof value === 'number' ? new Date(value).toISOString() : value]
      : [name, value],
  );
  return stringify(Object.fromEntries(fields), { aliasDuplicateObjects: false });
}

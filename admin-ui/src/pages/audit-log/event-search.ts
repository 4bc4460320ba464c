/** Turns the audit log's filters into search criteria, and fetches the matching events. */

import type { TFunction } from 'i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { AuditRow } from '#ui/api/types.ts';
import { fetchByCursor } from '#ui/components/list-export.ts';
import { fromWallTime } from '#ui/components/time-zone.ts';
import { describeMissing } from './missing-events.tsx';

const PAGE_ROWS = 50;
const PAGE_REQUESTS_MAX = 10; // Each request scans only a part of a long log.
const RESPONSE_ROWS_MAX = INPUTS.audit.events.limit.max;
const EXPORT_RESPONSES_MAX = 100; // Limits the wait to a few seconds.
const KINDS_MAX = 60; // As many as fit in a request URL. Only a search for one or two letters matches more.
export const VIEWS = ['changes', 'sign-ins', 'searches', 'system', 'all'] as const;

export type Filters = Record<'show' | 'search' | 'actor' | 'kind' | 'from' | 'to', string>;

export type EventNames = readonly (readonly [kind: string, name: string])[];

export type Criteria = ReturnType<typeof toCriteria>;

/** Unless a view was chosen, a search covers all events, so that it does not silently miss one. */
export const resolveView = ({ show, search, actor, kind }: Filters): (typeof VIEWS)[number] =>
  VIEWS.find((view) => view === show) ?? (`${search}${actor}${kind}`.trim() === '' ? 'changes' : 'all');

const toValidTime = (atMs: number): number | null => (atMs >= 0 ? atMs : null);

/** The server knows events only by kind, so the UI adds the kinds whose translated names match the search. */
export function toCriteria(filters: Filters, names: EventNames) {
  const { search, actor, kind, from, to } = filters;
  const needle = search.trim().toLowerCase();
  const matches = needle === '' ? [] : names.filter(([, name]) => name.toLowerCase().includes(needle));
  const view = resolveView(filters);
  return {
    search,
    actor,
    kind,
    orKinds: matches.slice(0, KINDS_MAX).map(([eventKind]) => eventKind),
    category: view === 'all' ? undefined : view,
    fromMs: toValidTime(fromWallTime(from)),
    toMs: toValidTime(fromWallTime(`${to}T23:59:59.999`)),
  };
}

/** Keeps scanning until the page is full, because a few changes can lie among many system events. */
export async function fetchPage(criteria: Criteria, before: string | null, signal: AbortSignal) {
  const rows: AuditRow[] = [];
  let next = before;
  for (let requests = 0; requests < PAGE_REQUESTS_MAX && !signal.aborted; requests += 1) {
    const page = await api.audit.events.query({ ...criteria, before: next, limit: PAGE_ROWS - rows.length });
    rows.push(...page.rows);
    next = page.next;
    if (next === null || rows.length >= PAGE_ROWS) break;
  }
  return { rows, next };
}

export async function fetchAllRows(
  criteria: Criteria,
  { canSeeMissing }: { canSeeMissing: boolean },
  t: TFunction,
) {
  const missing = canSeeMissing ? await api.logExport.missing.query() : [];
  const warnings = missing.map((item) => describeMissing(t, item));
  return fetchByCursor(
    async (before) => ({
      ...(await api.audit.events.query({ ...criteria, before, limit: RESPONSE_ROWS_MAX })),
      warnings,
    }),
    EXPORT_RESPONSES_MAX,
  );
}

/** The entries of `sealgate.yaml` by dotted name, such as `web.port`, with what the schema declares about each. */
import type { z } from 'zod';
import { type Editing, findEditing, type ManagingRole } from './editable.ts';
import { settingsSchema } from './settings.ts';

interface DeclaredEntry {
  readonly schema: z.core.$ZodType;
  /** Undefined if the entry can be changed only on the host. */
  readonly editing: Editing | undefined;
}

/** An optional section counts as one entry, and so does a list. */
function listEntries(schema: z.core.$ZodType, path: readonly string[]): [string, DeclaredEntry][] {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if (def.type === 'prefault') return listEntries(def.innerType, path);
  if (def.type !== 'object') return [[path.join('.'), { schema, editing: findEditing(schema) }]];
  return Object.entries(def.shape).flatMap(([key, part]) => listEntries(part, [...path, key]));
}

export const DECLARED_ENTRIES: ReadonlyMap<string, DeclaredEntry> = new Map(listEntries(settingsSchema, []));

export const ENTRY_NAMES: readonly string[] = [...DECLARED_ENTRIES.keys()];

/** Null if no operator may change it. */
export const managingRole = (name: string): ManagingRole | null =>
  DECLARED_ENTRIES.get(name)?.editing?.role ?? null;

function getSharing(name: string): NonNullable<Editing['sharing']> {
  const editing = DECLARED_ENTRIES.get(name)?.editing;
  return editing ? (editing.sharing ?? 'common') : 'never';
}

/** Whether the event log may hold it. */
export const isShareable = (name: string): boolean => getSharing(name) !== 'never';

/** Whether it should normally be the same on all gateways. */
export const isCommon = (name: string): boolean => getSharing(name) === 'common';

export const isHarmless = (name: string): boolean => DECLARED_ENTRIES.get(name)?.editing?.harmless === true;

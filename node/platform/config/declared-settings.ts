/** The entries of `sealgate.yaml` by dotted name, such as `web.port`, with what the schema declares about each. */
import type { z } from 'zod';
import { type EditPolicy, findEditPolicy, type ManagingRole } from './editable.ts';
import { settingsSchema } from './settings.ts';

interface DeclaredEntry {
  readonly schema: z.core.$ZodType;
  /** Undefined if the entry can be changed only on the host. */
  readonly editPolicy: EditPolicy | undefined;
}

/** An optional section counts as one entry, and so does a list. */
function listEntries(schema: z.core.$ZodType, path: readonly string[]): [string, DeclaredEntry][] {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if (def.type === 'prefault') return listEntries(def.innerType, path);
  if (def.type !== 'object') return [[path.join('.'), { schema, editPolicy: findEditPolicy(schema) }]];
  return Object.entries(def.shape).flatMap(([key, part]) => listEntries(part, [...path, key]));
}

export const DECLARED_ENTRIES: ReadonlyMap<string, DeclaredEntry> = new Map(listEntries(settingsSchema, []));

export const ENTRY_NAMES: readonly string[] = [...DECLARED_ENTRIES.keys()];

/** Null if no operator may change it. */
export const getManagingRole = (name: string): ManagingRole | null =>
  DECLARED_ENTRIES.get(name)?.editPolicy?.role ?? null;

function getSharing(name: string): NonNullable<EditPolicy['sharing']> {
  const editPolicy = DECLARED_ENTRIES.get(name)?.editPolicy;
  return editPolicy ? (editPolicy.sharing ?? 'common') : 'never';
}

/** Whether the event log may hold it. */
export const isShareable = (name: string): boolean => getSharing(name) !== 'never';

/** Whether it should normally be the same on all gateways. */
export const isCommon = (name: string): boolean => getSharing(name) === 'common';

/** Whether no value of it can redirect messages or passwords. */
export const isExemptFromApproval = (name: string): boolean =>
  DECLARED_ENTRIES.get(name)?.editPolicy?.isApprovalExempt === true;

/**
 * The procedures that show a secret or take data out and would leave no event otherwise. Each call of them is recorded before its
 * answer is given (trpc.ts). `test/integration/node/admin/server/disclosures.test.ts` knows of every procedure whether it belongs here.
 */
import type { Disclosure } from '#domain/admin/audit/disclosure.ts';
import type { Actor } from './admin-request.ts';

declare module './context.ts' {
  interface AdminPorts {
    /** Rejects when it cannot be recorded: then the answer is not given. */
    readonly disclose: (disclosure: Omit<Disclosure, 'at'>, by: Actor) => Promise<void>;
  }
}

interface Disclosing {
  readonly type: Disclosure['type'];
  /** The fields of the input that say which one. They stand in the log: none may be secret. */
  readonly fields: readonly string[];
}

const secret = (...fields: string[]): Disclosing => ({ type: 'SecretShown', fields });
const exported = (...fields: string[]): Disclosing => ({ type: 'DataExported', fields });

export const DISCLOSING: Readonly<Record<string, Disclosing>> = {
  'cloud.words': secret('name'),
  'cloudGuide.script': secret('name', 'what'),
  'cloudGuide.googleSteps': secret('name'),
  'cluster.token': secret('role'),

  'backups.supportBundle': exported(),
  'certificates.export': exported('id', 'format'),
  'certificates.exportMany': exported('kind', 'search'),
  'erasure.proof': exported('address'),
  'imports.report': exported('id'),
  'logExport.begin': exported(),
  // The subject and the names of the files of a held mail.
  'queue.outline': exported('holdId'),
};

/** What to record of a call that has succeeded, and why it was made; null: nothing. */
export function disclosureOf(
  procedure: string,
  input: unknown,
): { readonly disclosure: Omit<Disclosure, 'at'>; readonly reason: string } | null {
  const row = Object.hasOwn(DISCLOSING, procedure) ? DISCLOSING[procedure] : undefined;
  if (!row) return null;
  const text = (field: string): string => {
    const value = (input as Record<string, unknown> | null | undefined)?.[field];
    return typeof value === 'string' ? value.replace(/\p{Cc}/gu, ' ').trim() : '';
  };
  const about = row.fields.map(text).filter((value) => value !== '');
  return { disclosure: { type: row.type, what: procedure, about: about.join(' ') }, reason: text('reason') };
}

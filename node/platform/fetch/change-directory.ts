/** Adds and removes attribute values in LDAP entries, one entry at a time, leaving other values alone. Requires TLS. */
import type { BlockList } from 'node:net';
import { Attribute, Change } from 'ldapts';
import { bounded } from './bounded.ts';
import { withDirectory } from './directory-connection.ts';
import { describeLdapError } from './ldap-result.ts';
import type { DirectoryChange, DirectoryChangeResult, DirectoryChanges } from './port.ts';

export async function changeDirectory(
  request: DirectoryChanges,
  allowed: BlockList | null,
): Promise<DirectoryChangeResult> {
  if (!request.startTls && !request.server.startsWith('ldaps:'))
    return { kind: 'refused', detail: 'writing requires TLS: use ldaps:// or StartTLS' };
  return bounded(request.timeoutMs, (signal) =>
    withDirectory(request, allowed, signal, async (client) => {
      const refused: { dn: string; detail: string }[] = [];
      for (const { dn, values } of request.changes) {
        await client.modify(dn, values.flatMap(changesOf)).catch((error: Error & { code?: unknown }) => {
          // An LDAP result code concerns only this entry. Any other error aborts the whole request.
          if (typeof error.code !== 'number') throw error;
          refused.push({ dn, detail: describeLdapError(error).message });
        });
      }
      return { kind: 'ok', refused } as const;
    }),
  );
}

function changesOf({ attribute, add, remove }: DirectoryChange['values'][number]): Change[] {
  const change = (operation: 'add' | 'delete', values: readonly Uint8Array[]): Change[] => {
    if (values.length === 0) return [];
    const bytes = values.map((value) => Buffer.from(value));
    return [new Change({ operation, modification: new Attribute({ type: attribute, values: bytes }) })];
  };
  return [...change('delete', remove), ...change('add', add)];
}

/**
 * The LDAP calls of the fetch port. A search returns complete results or fails: pages and ranged attributes are read to
 * the end. Referrals are followed only to servers listed in the request.
 *
 * See RFC 4511 and RFC 2696 (paging).
 */
import { isUtf8 } from 'node:buffer';
import type { BlockList } from 'node:net';
import { Attribute, Change } from 'ldapts';
import { TooLargeError, withDirectory } from './directory-connection.ts';
import { selectReferrals } from './ldap-referrals.ts';
import { describeLdapError } from './ldap-result.ts';
import { parseLdapUrl } from './ldap-url.ts';
import {
  addValues,
  EveryAttribute,
  type PartialEntry,
  readRemainingValues,
  type ValueRange,
} from './ldap-values.ts';
import type {
  DirectoryChange,
  DirectoryChangeResult,
  DirectoryEntry,
  DirectoryModifyRequest,
  DirectoryResult,
  DirectorySearch,
  FetchResult,
  GetRequest,
} from './port.ts';
import { runWithTimeout } from './run-with-timeout.ts';

const PAGE_ENTRIES = 500; // Active Directory returns at most 1,000, and OpenLDAP 500 by default.

export async function searchDirectory(
  query: DirectorySearch,
  allowed: BlockList | null,
): Promise<DirectoryResult> {
  const { timeoutMs, bytesMax, entriesMax } = query;
  let code: unknown;
  let isReferred = false;
  const result = await runWithTimeout(timeoutMs, async (signal) => {
    try {
      return { kind: 'ok', ...(await searchAll(query, allowed, signal)) } as const;
    } catch (error) {
      if (error instanceof TooLargeError)
        return {
          kind: 'too-large',
          detail: `more than ${entriesMax} entries or ${bytesMax} bytes`,
        } as const;
      ({ code, isReferred = false } = error as { code?: unknown; isReferred?: boolean });
      throw error;
    }
  });
  return result.kind === 'failed' && code !== undefined
    ? { ...result, code: String(code), isDirect: !isReferred }
    : result;
}

/** Searches the requested server, then each permitted referral once. */
async function searchAll(
  query: DirectorySearch,
  allowed: BlockList | null,
  signal: AbortSignal,
): Promise<{ entries: DirectoryEntry[]; skippedReferrals: string[] }> {
  const entries = new Map<string, DirectoryEntry>();
  const skippedReferrals = new Set<string>();
  const visited = new Set<string>();
  const queue = [{ server: query.server, base: query.base }];
  for (let target = queue.shift(); target; target = queue.shift()) {
    const key = `${target.server}/${target.base}`.toLowerCase();
    if (visited.has(key)) continue;
    visited.add(key);
    const { server } = target;
    const found = await search({ ...query, ...target }, allowed, signal).catch((error: Error) => {
      if (server === query.server) throw error;
      throw Object.assign(error, {
        message: `${server}, which it refers to: ${error.message}`,
        isReferred: true,
      });
    });
    for (const entry of found.entries) entries.set(entry.dn, entry);
    if (query.usePaging && entries.size > query.entriesMax) throw new TooLargeError();
    const { follow, skipped } = selectReferrals(query, found.references);
    for (const host of skipped) skippedReferrals.add(host);
    queue.push(...follow);
    if (follow.length > 0 && query.user && !query.startTls && query.server.startsWith('ldap:'))
      throw new Error(
        'it refers to another server, and the password would be sent there unencrypted: use TLS',
      );
  }
  // Samba ignores the size limit, and it applies separately to each referral.
  return {
    entries: [...entries.values()].slice(0, query.entriesMax),
    skippedReferrals: [...skippedReferrals],
  };
}

async function search(
  query: DirectorySearch,
  allowed: BlockList | null,
  signal: AbortSignal,
): Promise<{ entries: DirectoryEntry[]; references: readonly string[] }> {
  const { base, scope, filter, attributes, entriesMax } = query;
  const options = {
    scope,
    filter: decodeUtf8Escapes(stripFilterWhitespace(filter)),
    attributes: [...attributes],
    explicitBufferAttributes: new EveryAttribute(),
  };
  return withDirectory(query, allowed, signal, async (client) => {
    const pages = query.usePaging
      ? client.searchPaginated(base, { ...options, paged: { pageSize: PAGE_ENTRIES } })
      : [await client.search(base, { ...options, sizeLimit: entriesMax })];
    const entries: PartialEntry[] = [];
    const references: string[] = [];
    const unfinished: [PartialEntry, ValueRange][] = [];
    // Convert page by page, because ldapts's entries take several times the memory.
    for await (const { searchEntries, searchReferences } of pages) {
      for (const found of searchEntries) {
        const entry: PartialEntry = { dn: found.dn, attributes: {} };
        for (const range of addValues(entry, found)) unfinished.push([entry, range]);
        entries.push(entry);
      }
      references.push(...searchReferences);
      if (query.usePaging && entries.length > entriesMax) throw new TooLargeError();
    }
    for (const [entry, range] of unfinished) await readRemainingValues(client, entry, range);
    return { entries, references };
  });
}

/** Accepts `(& (a=1) (b=2) )`, as `ldapsearch` does. Values cannot contain unescaped parentheses (RFC 4515 §3). */
const stripFilterWhitespace = (filter: string): string =>
  filter.trim().replace(/(\)|\([&|!])\s+(?=[()])/g, '$1');

/** Decodes `Z\c3\bcrich` to `Zürich` (RFC 4515 §3), because ldapts would treat each byte as a character. */
const decodeUtf8Escapes = (filter: string): string =>
  filter.replace(/(?:\\[89a-f][0-9a-f])+/gi, (run) => {
    const text = Buffer.from(run.replaceAll('\\', ''), 'hex');
    return isUtf8(text) ? text.toString('utf8') : run;
  });

export async function getFromDirectory(
  { url, timeoutMs, idleTimeoutMs, bytesMax }: GetRequest,
  allowed: BlockList | null,
): Promise<FetchResult> {
  const query = parseLdapUrl(url);
  if (query === null) return { kind: 'refused', detail: 'the address names no server or no attribute' };
  const result = await searchDirectory(
    { ...query, timeoutMs, idleTimeoutMs, bytesMax, entriesMax: 1 },
    allowed,
  );
  if (result.kind !== 'ok') return result;
  const name = query.attributes[0]?.replace(/;.*/, '').toLowerCase() ?? '';
  const bytes = result.entries[0]?.attributes[name]?.[0];
  if (!bytes) return { kind: 'failed', detail: 'the directory has no such entry or value' };
  return { kind: 'ok', bytes, mediaType: '' };
}

/** Adds and removes attribute values in LDAP entries, one entry at a time, leaving other values alone. Requires TLS. */
export async function modifyDirectory(
  request: DirectoryModifyRequest,
  allowed: BlockList | null,
): Promise<DirectoryChangeResult> {
  if (!request.startTls && !request.server.startsWith('ldaps:'))
    return { kind: 'refused', detail: 'writing requires TLS: use ldaps:// or StartTLS' };
  return runWithTimeout(request.timeoutMs, (signal) =>
    withDirectory(request, allowed, signal, async (client) => {
      const refused: { dn: string; detail: string }[] = [];
      for (const { dn, values } of request.changes) {
        await client.modify(dn, values.flatMap(toLdapChanges)).catch((error: Error & { code?: unknown }) => {
          // An LDAP result code concerns only this entry. Any other error aborts the whole request.
          if (typeof error.code !== 'number') throw error;
          refused.push({ dn, detail: describeLdapError(error).message });
        });
      }
      return { kind: 'ok', refused } as const;
    }),
  );
}

function toLdapChanges({ attribute, add, remove }: DirectoryChange['values'][number]): Change[] {
  const toChanges = (operation: 'add' | 'delete', values: readonly Uint8Array[]): Change[] => {
    if (values.length === 0) return [];
    const bytes = values.map((value) => Buffer.from(value));
    return [new Change({ operation, modification: new Attribute({ type: attribute, values: bytes }) })];
  };
  return [...toChanges('delete', remove), ...toChanges('add', add)];
}

/**
 * Runs a search: extracts complete addresses, fingerprints and 64-bit key ids from the filter, looks each up, and
 * applies the filter to the results. A filter without any of these finds nothing, even if it matches on names.
 *
 * Mail clients add wildcards around what was typed (`mail=jo@example.org*`), which still counts as a complete address.
 */
import { parseUserIdAddress } from '#node/formats/crypto/openpgp/user-id-address.ts';
import type { KeySource, LookupResult } from '#node/partners/key-server/lookup/rate-limit.ts';
import { toKeyEntry, toUserEntry } from './entries.ts';
import { attributeName, type Filter, matches } from './filter.ts';
import { type Entry, RESULT, type ResultCode, type SearchRequest } from './message.ts';
import { parseFirstRdn } from './names.ts';
import { rootEntry, serverEntry } from './server-entries.ts';

/** Enough for a message to several users. More need separate searches. */
const QUERIES_MAX = 20;

const KEY_ID_ATTRIBUTES = new Set(['pgpcertid', 'gpgfingerprint', 'gpgsubfingerprint', 'gpgsubcertid']);
const KEY_ID_PATTERN = /^(?:0x)?([0-9a-f]{16}|[0-9a-f]{40}|[0-9a-f]{64})$/i;

export interface SearchResult {
  readonly code: ResultCode;
  readonly detail: string;
  readonly entries: readonly Entry[];
}

export type Search = (request: SearchRequest, client: string) => Promise<SearchResult>;

/** `hasTls`: StartTLS is available. */
export function createDirectorySearch({ keys, lookUp }: KeySource, hasTls: () => boolean): Search {
  const find = async (client: string, query: Query, parent: string): Promise<LookupResult<Entry>> =>
    lookUp(client, async () => {
      if ('id' in query) {
        const key = await keys.findByKeyId({ id: query.id });
        return key && toKeyEntry(key, parent);
      }
      const user = await keys.findByAddress({ address: query.address });
      return user && toUserEntry(user, parent);
    });

  return async (request, client) => {
    const { base, scope, filter } = request;
    const rdn = parseFirstRdn(base);
    const baseQuery = rdn && parseQuery(rdn.type, rdn.value); // The base is the entry of a user or key.
    if (scope === 'base' && !baseQuery) {
      const entry = rdn === null ? rootEntry({ offersStartTls: hasTls() }) : serverEntry(base, rdn);
      return selectEntries([entry], request);
    }
    // An entry has no children.
    const queries = baseQuery ? [baseQuery] : extractQueries(filter);
    if (queries.length > QUERIES_MAX)
      return failed(
        RESULT.adminLimitExceeded,
        `search for at most ${QUERIES_MAX} addresses or keys at a time`,
      );
    const parent = baseQuery ? (rdn?.parent ?? '') : base;
    const results = await Promise.all(queries.map((query) => find(client, query, parent)));
    if (results.some(({ kind }) => kind === 'unavailable'))
      return failed(RESULT.unavailable, 'temporarily unavailable');
    if (results.some(({ kind }) => kind === 'rate-limited'))
      return failed(RESULT.busy, 'too many requests from your address; try again later');
    const found = results.flatMap((result) => (result.kind === 'found' ? [result.value] : []));
    return selectEntries(found, request);
  };
}

/** Applies the request's filter, size limit and attribute selection. */
function selectEntries(
  found: readonly Entry[],
  { filter, sizeLimit, attributes, typesOnly }: SearchRequest,
): SearchResult {
  const matching = found.filter((entry) => matchesFilter(entry, filter));
  const isTruncated = sizeLimit > 0 && matching.length > sizeLimit;
  const returned = isTruncated ? matching.slice(0, sizeLimit) : matching;
  return {
    code: isTruncated ? RESULT.sizeLimitExceeded : RESULT.success,
    detail: '',
    entries: returned.map((entry) => selectAttributes(entry, attributes, typesOnly)),
  };
}

const failed = (code: ResultCode, detail: string): SearchResult => ({ code, detail, entries: [] });

type Query = { readonly address: string } | { readonly id: string };

/** Without duplicates. */
function extractQueries(filter: Filter): Query[] {
  const queries = new Map<string, Query>();
  const visit = (part: Filter): void => {
    if (part.kind === 'and' || part.kind === 'or') for (const child of part.parts) visit(child);
    else if (part.kind === 'not') visit(part.part);
    else if (part.kind === 'equal' || part.kind === 'like') {
      const pieces = part.kind === 'equal' ? [part.value] : part.pieces.filter((piece) => piece !== '');
      const query = pieces.length === 1 ? parseQuery(part.attribute, pieces[0] as string) : null;
      if (query) queries.set(JSON.stringify(query), query);
    }
  };
  visit(filter);
  return [...queries.values()];
}

function parseQuery(attribute: string, value: string): Query | null {
  const [, id] = KEY_ID_ATTRIBUTES.has(attribute) ? (KEY_ID_PATTERN.exec(value) ?? []) : [];
  if (id !== undefined) return { id: id.toLowerCase() };
  const address = parseUserIdAddress(value.trim());
  return address === null ? null : { address };
}

/** Alternative attribute names (RFC 4519, RFC 4524). */
const ALIASES: Readonly<Record<string, string>> = { rfc822mailbox: 'mail', commonname: 'cn', surname: 'sn' };

function matchesFilter({ attributes }: Entry, filter: Filter): boolean {
  const values = new Map(attributes.map(([name, attributeValues]) => [attributeName(name), attributeValues]));
  return matches(filter, (attribute) => values.get(ALIASES[attribute] ?? attribute) ?? []);
}

/** RFC 4511 §4.5.1.8: an empty list or `*` selects all attributes, and `1.1` selects none. */
function selectAttributes(
  { dn, attributes }: Entry,
  requested: readonly string[],
  typesOnly: boolean,
): Entry {
  const names = new Set(requested.map(attributeName));
  const wantsAll = requested.length === 0 || names.has('*') || names.has('+');
  const selected = wantsAll ? attributes : attributes.filter(([name]) => names.has(attributeName(name)));
  return { dn, attributes: typesOnly ? selected.map(([name]) => [name, []] as const) : selected };
}

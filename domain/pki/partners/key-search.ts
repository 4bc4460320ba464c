/**
 * Where keys of partners are looked for that nobody here knows: key servers and directories, in their order, each only for
 * the addresses that it can know.
 *
 * Stream `key-search`; changed as a whole. Until it is set, nobody is asked.
 */
import { z } from 'zod';
import { addressPatternProblems } from '#domain/formats/patterns/address-pattern.ts';
import { compilePatterns } from '#domain/formats/patterns/pattern.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const KEY_SEARCH_STREAM = 'key-search';

const SOURCES_MAX = 20;
const PATTERNS_MAX = 200;

const patterns = z
  .array(z.string().max(320))
  .max(PATTERNS_MAX)
  .refine((written) => written.length === 0 || addressPatternProblems(written).length === 0, {
    error: 'addresses or domains: jo@example.org, example.org, .example.org for its subdomains',
  });

const common = {
  /** What the trace and the log call it; each source has a name of its own. */
  name: z.string().regex(/^[^\p{Cc}\u2028\u2029]{1,60}$/u, 'a single-line name'),
  /** Whom it can know; empty: everybody. */
  addresses: patterns.default([]),
  /** Its word is enough. Otherwise a certificate needs a path to a trusted authority, an OpenPGP key an operator. */
  vouches: z.boolean().default(false),
};

const server = (scheme: string) =>
  z
    .string()
    .max(500)
    .regex(new RegExp(`^${scheme}://[^\\s/?#@]+/?$`), 'a server URL without a path');

/** PEM; whom the server's certificate must be from, where that is no public authority. */
const authority = z.string().max(100_000).nullable().default(null);

export const keySourceSchema = z.discriminatedUnion('kind', [
  /** The partner's own web server (Web Key Directory). */
  z.strictObject({ kind: z.literal('wkd'), ...common }),
  /** The partner's own zone in DNS, signed by DNSSEC (RFC 7929, RFC 8162). */
  z.strictObject({ kind: z.literal('dane'), ...common }),
  z.strictObject({
    kind: z.literal('hkp'),
    ...common,
    server: server('(?:hkps?|https?)'),
    authority,
  }),
  /** As keys.openpgp.org: only keys whose owner has shown that the address is his. */
  z.strictObject({ kind: z.literal('vks'), ...common, server: server('https?'), authority }),
  z.strictObject({
    kind: z.literal('ldap'),
    ...common,
    server: server('ldaps?'),
    startTls: z.boolean().default(false),
    authority,
    /** Where in the directory; empty: where it says that its entries are. */
    base: z.string().max(500).default(''),
    /** RFC 4515, with `%a` for the address; empty: by the usual attributes. */
    filter: z.string().max(1000).default(''),
    /** Null: anonymous. `password` is a token that only `keys` opens. */
    user: z
      .strictObject({ dn: z.string().min(1).max(500), password: z.string().max(2000) })
      .nullable()
      .default(null),
  }),
]);

export const keySearchSchema = z.strictObject({
  /** In the order in which they are asked; who finds nothing leaves it to the next one. */
  sources: z.array(keySourceSchema).max(SOURCES_MAX).default([]),
  /** Nobody is ever asked about these. */
  never: patterns.default([]),
  /** The time limit of one lookup at all of them together. */
  waitMs: z.number().int().min(1000).max(60_000).default(10_000),
});

export type KeySource = z.infer<typeof keySourceSchema>;
export type KeySearch = z.infer<typeof keySearchSchema>;

export const DEFAULT_KEY_SEARCH: KeySearch = keySearchSchema.parse({});

export interface SetKeySearch {
  readonly type: 'SetKeySearch';
  readonly search: KeySearch;
  readonly at: Instant;
}
export interface KeySearchSet {
  readonly type: 'KeySearchSet';
  readonly search: KeySearch;
  readonly at: Instant;
}
export type KeySearchRefusal = 'malformed' | 'two-of-one-name';

export const keySearchDecider: Decider<SetKeySearch, KeySearchSet, KeySearch, KeySearchRefusal> = {
  zero: DEFAULT_KEY_SEARCH,
  decide,
  // Read through the schema: what an earlier version recorded gets what was added since.
  evolve: (_before, event) => keySearchSchema.parse(event.search),
  schemas: { KeySearchSet: 1 },
};

function decide(command: SetKeySearch, before: KeySearch): Decision<KeySearchSet, KeySearchRefusal> {
  const read = keySearchSchema.safeParse(command.search);
  if (!read.success) return refuse('malformed');
  const search = read.data;
  const names = search.sources.map(({ name }) => name.toLowerCase());
  if (new Set(names).size < names.length) return refuse('two-of-one-name');
  if (JSON.stringify(search) === JSON.stringify(before)) return accept();
  return accept({ type: 'KeySearchSet', search, at: command.at });
}

/** What a source may have for somebody who is to be written to by one of these methods. */
const TECHNOLOGIES: Readonly<Record<KeySource['kind'], readonly ('smime' | 'openpgp')[]>> = {
  wkd: ['openpgp'],
  hkp: ['openpgp'],
  vks: ['openpgp'],
  dane: ['smime', 'openpgp'],
  ldap: ['smime', 'openpgp'],
};

/** Who is asked about this address, in order. */
export function sourcesFor(
  { sources, never }: KeySearch,
  address: string,
  methods: readonly ('smime' | 'openpgp')[],
): KeySource[] {
  if (sources.length === 0 || matchesAny(never, address)) return [];
  return sources.filter(
    ({ kind, addresses }) =>
      TECHNOLOGIES[kind].some((item) => methods.includes(item)) &&
      (addresses.length === 0 || matchesAny(addresses, address)),
  );
}

const matchesAny = (patternsOf: readonly string[], address: string): boolean =>
  patternsOf.length > 0 && compilePatterns(patternsOf, 'address')(address);

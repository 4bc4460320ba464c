/**
 * Where to look up unknown keys of external users: an ordered list of key servers and directories, each limited to
 * certain addresses.
 *
 * Stream `key-search`; always replaced as a whole. By default there are no lookups.
 */

import { z } from 'zod';
import { addressPatternProblems } from '#domain/formats/patterns/address-pattern.ts';
import { compilePatterns } from '#domain/formats/patterns/pattern.ts';
import { defineSetting } from '#domain/kernel/setting.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

/** The name of the built-in source, which no configured source may have. */
export const DISCOVERY_SOURCE = 'domain key discovery';

const SOURCES_MAX = 20;
const PATTERNS_MAX = 200;

export const addressPatternsSchema = z
  .array(z.string().max(320))
  .max(PATTERNS_MAX)
  .refine((values) => values.length === 0 || addressPatternProblems(values).length === 0, {
    error: FIELD_MESSAGES.addressPatterns,
  });

const commonFields = {
  /** A unique name, shown in the message trace and the log. */
  name: z.string().regex(/^[^\p{Cc}\u2028\u2029]{1,60}$/u, FIELD_MESSAGES.singleLineName),
  /** The addresses to look up here. Empty means all. */
  addresses: addressPatternsSchema.default([]),
  /**
   * Trust keys from this source. Otherwise a certificate needs a path to a trusted CA, and an OpenPGP key needs an
   * operator's trust.
   */
  vouches: z.boolean().default(false),
};

const serverUrl = (scheme: string) =>
  z
    .string()
    .max(500)
    .regex(new RegExp(`^${scheme}://[^\\s/?#@]+/?$`), FIELD_MESSAGES.serverUrl);

/** The CAs (PEM) to trust for the server's certificate, if it is not from a public CA. */
const trustedCasSchema = z.string().max(100_000).nullable().default(null);

export const keySourceSchema = z.discriminatedUnion('kind', [
  /** The partner's own web server (Web Key Directory). */
  z.strictObject({ kind: z.literal('wkd'), ...commonFields }),
  /** The partner's own DNSSEC-signed zone (RFC 7929, RFC 8162). */
  z.strictObject({ kind: z.literal('dane'), ...commonFields }),
  z.strictObject({
    kind: z.literal('hkp'),
    ...commonFields,
    server: serverUrl('(?:hkps?|https?)'),
    authority: trustedCasSchema,
  }),
  /** A server like keys.openpgp.org, which publishes only keys with a verified address. */
  z.strictObject({
    kind: z.literal('vks'),
    ...commonFields,
    server: serverUrl('https?'),
    authority: trustedCasSchema,
  }),
  z.strictObject({
    kind: z.literal('ldap'),
    ...commonFields,
    server: serverUrl('ldaps?'),
    startTls: z.boolean().default(false),
    authority: trustedCasSchema,
    /** The search base. If empty, the server's naming contexts are used. */
    base: z.string().max(500).default(''),
    /** An RFC 4515 filter with `%a` for the address. If empty, the usual attributes are searched. */
    filter: z.string().max(1000).default(''),
    /** Null for an anonymous bind. `password` is a sealed token that only the `keys` process can decrypt. */
    user: z
      .strictObject({ dn: z.string().min(1).max(500), password: z.string().max(2000) })
      .nullable()
      .default(null),
  }),
]);

export const keySearchSchema = z.strictObject({
  /** Queried in order until one finds a key. */
  sources: z.array(keySourceSchema).max(SOURCES_MAX).default([]),
  /** Addresses that are never looked up. */
  never: addressPatternsSchema.default([]),
  /** The timeout for one lookup across all sources. */
  waitMs: z.number().int().min(1000).max(60_000).default(10_000),
});

export type KeySource = z.infer<typeof keySourceSchema>;
export type KeySearch = z.infer<typeof keySearchSchema>;

export const DEFAULT_KEY_SEARCH: KeySearch = keySearchSchema.parse({});

export const keySearchSetting = defineSetting({
  name: 'keyServers',
  stream: 'key-search',
  event: 'KeySearchSet',
  field: 'search',
  schema: keySearchSchema,
  initial: DEFAULT_KEY_SEARCH,
  validate({ sources }) {
    const names = [DISCOVERY_SOURCE, ...sources.map(({ name }) => name.toLowerCase())];
    return new Set(names).size < names.length ? 'two-of-one-name' : null;
  },
  restore: (stored) => keySearchSchema.parse(stored),
  admin: { audit: 'own-section' },
});

/** The key technologies that each kind of source can provide. */
const TECHNOLOGIES: Readonly<Record<KeySource['kind'], readonly ('smime' | 'openpgp')[]>> = {
  wkd: ['openpgp'],
  hkp: ['openpgp'],
  vks: ['openpgp'],
  dane: ['smime', 'openpgp'],
  ldap: ['smime', 'openpgp'],
};

/** The sources to query for this address, in order. */
export function selectKeySources(
  { sources, never }: KeySearch,
  address: string,
  methods: readonly ('smime' | 'openpgp')[],
): KeySource[] {
  if (sources.length === 0 || matchesAny(never, address)) return [];
  return sources.filter(
    ({ kind, addresses }) =>
      TECHNOLOGIES[kind].some((technology) => methods.includes(technology)) &&
      (addresses.length === 0 || matchesAny(addresses, address)),
  );
}

export const matchesAny = (list: readonly string[], address: string): boolean =>
  list.length > 0 && compilePatterns(list, 'address')(address);

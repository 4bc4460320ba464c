/**
 * The MTA-STS policies of the domains that mail goes to: found, kept, renewed (RFC 8461 §3, §5.1).
 *
 * A policy that was once seen holds until it ends, whatever DNS and HTTPS say meanwhile: who can suppress them could
 * otherwise switch the protection off. So policies are kept on disk, and read anew long before they end. Mail waits for a
 * policy only where none is known yet, or another one is announced. Without a valid one it goes as to any domain.
 */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { parseStsPolicy, type StsPolicy, stsIdIn } from '#node/mail/smtp-client/tls/sts-policy.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { replaceFile } from '#node/platform/files/replace-file.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const POLICIES_MAX = 20_000; // Some MB.
const USE_NOTED_MS = 86_400_000; // More often is not worth a write.

const LOOKUP_TTL_MS = 60_000; // For so long one look at DNS serves all connections to a domain.
const FETCH_AGAIN_MS = 300_000; // RFC 8461 §3.3: after a failure, not before five minutes.
const RENEW_MS = 86_400_000; // §3.3: a policy is read anew once a day, so that it never ends in the cache.
const USED_MS = 30 * 86_400_000; // To whom nobody writes any more, the policy is found again at the next mail.
const FAILURES_MAX = 20_000;
const HOST_NAME = /^[a-z0-9_-]+(?:\.[a-z0-9_-]+)*$/i;

export interface StsPorts {
  /** TXT records of a name. Rejects as `dns.resolveTxt` does. */
  readonly txt: (name: string) => Promise<string[][]>;
  /** Over HTTPS with a verified certificate, no redirect followed. */
  readonly get: (url: string) => Promise<FetchResult>;
  /** File in which policies outlive a restart. */
  readonly path: string;
  readonly now: () => number;
  readonly log: Log;
  /** A policy is announced and cannot be had; `type` as in RFC 8460 §4.3.2.2. */
  readonly onFault?: (domain: string, type: string) => void;
}

export interface StsPolicies {
  /** The policy for mail to this domain, enforced or tested; null: none. Never rejects. */
  policyOf(domain: string): Promise<StsPolicy | null>;
  /** Reads those anew that are a day old, one after the other; now and then. */
  renew(): Promise<void>;
}

export function stsPolicies(ports: StsPorts): StsPolicies {
  const { now, log } = ports;
  const kept = openPolicyStore(ports.path, now, log);
  const lookups = new Map<string, { atMs: number; policy: Promise<StoredPolicy | null> }>();
  const notBeforeMs = boundedCache<number>(FAILURES_MAX);
  const isOld = ({ fetchedAtMs, maxAgeS }: StoredPolicy): boolean =>
    now() - fetchedAtMs >= Math.min(RENEW_MS, maxAgeS * 500); // Half of its time.

  async function current(domain: string): Promise<StoredPolicy | null> {
    const known = kept.valid(domain);
    if (known) kept.use(domain);
    const id = await announcedId(domain);
    if (id === null) return known;
    if (known?.id !== id) return (await fetched(domain, id)) ?? known;
    if (isOld(known)) void fetched(domain, id);
    return known;
  }

  const announcedId = (domain: string): Promise<string | null> =>
    ports.txt(`_mta-sts.${domain}`).then(stsIdIn, () => null);

  /** Null: not now. What is known stays. */
  async function fetched(domain: string, id: string): Promise<StoredPolicy | null> {
    if (now() < (notBeforeMs.get(domain) ?? 0)) return null;
    notBeforeMs.set(domain, now() + FETCH_AGAIN_MS);
    const result = await ports.get(`https://mta-sts.${domain}/.well-known/mta-sts.txt`);
    // §3.2: the media type tells a policy from something that strangers may put on the same server.
    const isText = result.kind === 'ok' && /^text\/plain\b/i.test(result.mediaType);
    const policy = isText ? parseStsPolicy(Buffer.from(result.bytes).toString()) : null;
    if (policy === null) {
      const why = result.kind === 'ok' ? 'not a valid policy' : result.detail;
      if (kept.valid(domain)?.mode !== 'none') log.warn({ domain, why }, 'MTA-STS policy cannot be read');
      ports.onFault?.(domain, faultTypeOf(result));
      return null;
    }
    notBeforeMs.delete(domain);
    const renewed = { id, ...policy, mx: [...policy.mx], fetchedAtMs: now(), usedAtMs: now() };
    kept.put(domain, renewed);
    return renewed;
  }

  return {
    async policyOf(domain) {
      if (!HOST_NAME.test(domain)) return null; // An address literal, or what would end the name in the URL.
      let lookup = lookups.get(domain);
      if (lookup === undefined || now() - lookup.atMs >= LOOKUP_TTL_MS || now() < lookup.atMs) {
        for (const [name, { atMs }] of lookups) if (now() - atMs >= LOOKUP_TTL_MS) lookups.delete(name);
        lookup = { atMs: now(), policy: current(domain) };
        lookups.set(domain, lookup);
      }
      const policy = await lookup.policy;
      return policy?.mode === 'none' ? null : policy;
    },
    async renew() {
      for (const [domain, policy] of kept.all()) {
        if (!isOld(policy) || now() - (policy.usedAtMs ?? policy.fetchedAtMs) >= USED_MS) continue;
        const id = await announcedId(domain);
        if (id !== null) await fetched(domain, id);
      }
    },
  };
}

function faultTypeOf(end: FetchResult): string {
  if (end.kind === 'ok') return 'sts-policy-invalid';
  const isCertificate = /certificate|self.signed|altname/i.test(end.detail);
  return isCertificate ? 'sts-webpki-invalid' : 'sts-policy-fetch-error';
}

const storeSchema = z.record(
  z.string(),
  z.object({
    id: z.string(),
    mode: z.enum(['enforce', 'testing', 'none']),
    maxAgeS: z.number(),
    mx: z.array(z.string()),
    fetchedAtMs: z.number(),
    /** The last mail to the domain, to the day; absent: none since it was read. */
    usedAtMs: z.number().optional(),
  }),
);

export type StoredPolicy = z.infer<typeof storeSchema>[string];

export interface PolicyStore {
  /** Null: none, or its time is over. */
  valid(domain: string): StoredPolicy | null;
  put(domain: string, policy: StoredPolicy): void;
  /** Mail goes there. */
  use(domain: string): void;
  all(): readonly [string, StoredPolicy][];
}

/** MTA-STS policies on disk: they hold over restarts, until each one's time is over. */
export function openPolicyStore(path: string, now: () => number, log: Log): PolicyStore {
  const kept = new Map<string, StoredPolicy>(Object.entries(readStore(path, log)));

  function valid(domain: string): StoredPolicy | null {
    const known = kept.get(domain);
    return known && now() < known.fetchedAtMs + known.maxAgeS * 1000 ? known : null;
  }

  function put(domain: string, policy: StoredPolicy): void {
    kept.delete(domain); // The newest last.
    kept.set(domain, policy);
    for (const [old] of kept) {
      if (valid(old) !== null && kept.size <= POLICIES_MAX) continue;
      kept.delete(old);
    }
    try {
      replaceFile(path, JSON.stringify(Object.fromEntries(kept)), FILE_MODE);
    } catch (error) {
      log.warn(
        { error: (error as Error).message },
        'cannot store MTA-STS policies; keeping them in memory only',
      );
    }
  }

  return {
    valid,
    put,
    use(domain) {
      const known = kept.get(domain);
      if (known && now() - (known.usedAtMs ?? known.fetchedAtMs) >= USE_NOTED_MS)
        put(domain, { ...known, usedAtMs: now() });
    },
    all: () => [...kept],
  };
}

function readStore(path: string, log: Log): Record<string, StoredPolicy> {
  try {
    return storeSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      log.warn('cannot read the stored MTA-STS policies');
    return {};
  }
}

/** DKIM keys for the admin server: made in `keys`, recorded by their decider, looked for in DNS through `fetch`. */

import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { type DkimKey, type DkimKeys, dkimDecider, dkimStream } from '#domain/mail/dkim/dkim-keys.ts';
import {
  checkRecord,
  dkimName,
  dkimRecord,
  type PublishedKey,
  zoneText,
} from '#domain/mail/dkim/dkim-record.ts';
import { MAIL_CHECKS_STREAM, type MailChecks, mailChecksDecider } from '#domain/mail/dkim/mail-checks.ts';
import { domainOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  metaOf,
  perform,
  refusal,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { generateKey } from '#node/pki/ca/generate-key.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { appendWithRetry, draftOf } from '#node/storage/ledger/execute.ts';

/** A TXT record to publish. */
export interface DkimRecord {
  /** Whole, without a dot at its end. */
  readonly name: string;
  readonly text: string;
  /** The same as a line of a zone file. */
  readonly zoneLine: string;
}

export interface DkimKeysRow extends Pick<DkimKeys, 'name' | 'status'> {
  readonly sinceMs: number;
  readonly records: readonly DkimRecord[];
  /** Of former keys: until then their records have to stay, since mails are under way; null: as long as they sign. */
  readonly recordsUntilMs: number | null;
}

export interface DkimState {
  readonly domains: readonly { readonly domain: string; readonly keys: readonly DkimKeysRow[] }[];
  readonly checks: MailChecks;
  /** Names of those for mail from outside. */
  readonly listeners: readonly string[];
  /** Under which the own mail server finds the results (authserv-id, RFC 8601). */
  readonly resultsName: string;
}

export interface FoundRecord {
  readonly name: string;
  /** `unknown`: DNS does not answer. */
  readonly found: PublishedKey | 'unknown';
}

const DNS_MS = 10_000;
/** As long as mails are tried again, and some days for servers that check late. */
const RECORD_STAYS_MS = 14 * 86_400_000;

/** RFC 8301 §3.2: 2048 bits; longer keys do not fit into one DNS answer everywhere. */
const KINDS: readonly { algorithm: DkimKey['algorithm']; suffix: string; key: KeyAlgorithm }[] = [
  { algorithm: 'rsa-sha256', suffix: '', key: { type: 'rsa', bits: 2048 } },
  { algorithm: 'ed25519-sha256', suffix: '-ed', key: { type: 'ed25519' } },
];

interface Deps extends ServiceDeps {
  readonly fetch: Pick<FetchPort, 'dnsRecords'>;
}

export type DkimService = ReturnType<typeof dkimService>;

export function dkimService(deps: Deps) {
  const { models, settings, fetch } = deps;
  const { dkim, people } = models;

  const keysOf = (domain: string, name: string): DkimKeys => {
    const found = dkim.of(domain).find((item) => item.name === name);
    if (!found) throw new AdminRefusal('unknown', 'There are no such DKIM keys.');
    return found;
  };

  async function look(domain: string, { keys }: DkimKeys): Promise<FoundRecord[]> {
    return Promise.all(
      keys.map(async (key): Promise<FoundRecord> => {
        const name = dkimName(key.selector, domain);
        const end = await fetch.dnsRecords({ name, type: 'TXT', timeoutMs: DNS_MS, fresh: true });
        if (end.kind === 'none') return { name, found: 'missing' };
        if (end.kind !== 'ok') return { name, found: 'unknown' };
        const texts = (end.records as readonly (readonly string[])[]).map((strings) => strings.join(''));
        return { name, found: checkRecord(texts, key) };
      }),
    );
  }

  return {
    async state(): Promise<DkimState> {
      const domains = [...people.domains()].map(({ domain }) => domain).sort();
      return {
        domains: domains.map((domain) => ({
          domain,
          keys: dkim.of(domain).map((keys) => rowOf(domain, keys)),
        })),
        checks: dkim.checks,
        listeners: settings.receive.listeners
          .filter(({ zone }) => zone === 'outside')
          .map(({ name }) => name),
        resultsName: settings.hostname,
      };
    },
    /** New keys, which do not sign yet. Gives what is to be published. */
    async make(request: { domain: string }, by: Actor): Promise<DkimKeysRow> {
      const domain = domainOf(request.domain);
      if (people.domainOf(`x@${domain}`) === null) throw refusal('not-ours');
      const name = `sealgate${dkim.of(domain).length + 1}`;
      await makeKeys(deps, domain, name, by).catch(throwRefusal);
      await awaitReadModels(deps);
      return rowOf(domain, keysOf(domain, name));
    },
    /** Asks DNS for the records of these keys. */
    look: async ({ domain, name }: { domain: string; name: string }) =>
      look(domainOf(domain), keysOf(domainOf(domain), name)),
    /** From now on they sign, if DNS has their records. `unchecked`: where the gateway sees another DNS than the Internet does. */
    async use(
      {
        domain: input,
        name,
        unchecked = false,
      }: { domain: string; name: string; unchecked?: boolean | undefined },
      by: Actor,
    ) {
      const domain = domainOf(input);
      const keys = keysOf(domain, name);
      const bad = unchecked ? [] : (await look(domain, keys)).filter(({ found }) => found !== 'ours');
      if (keys.status !== 'revoked' && bad.length > 0) {
        const why = bad.map((item) => `${item.name}: ${WHY_NOT[item.found]}`).join('; ');
        throw new AdminRefusal(
          'not-allowed',
          `The DNS records for these keys are not published yet. ${why}.`,
        );
      }
      const command = { type: 'SignWithDkimKeys', name, at: by.atMs } as const;
      await perform(deps, dkimDecider, dkimStream(domain), command, by);
    },
    async stop({ domain }: { domain: string }, by: Actor) {
      const command = { type: 'StopDkimSigning', at: by.atMs } as const;
      await perform(deps, dkimDecider, dkimStream(domainOf(domain)), command, by);
    },
    /** Gives what is to be published instead. */
    async revoke({ domain: input, name }: { domain: string; name: string }, by: Actor): Promise<DkimKeysRow> {
      const domain = domainOf(input);
      const command = { type: 'RevokeDkimKeys', name, at: by.atMs } as const;
      await perform(deps, dkimDecider, dkimStream(domain), command, by);
      return rowOf(domain, keysOf(domain, name));
    },
    async chooseChecks({ listeners, seals, sealer }: MailChecks, by: Actor) {
      const domain = sealer === null ? null : domainOf(sealer);
      if (domain !== null && people.domainOf(`x@${domain}`) === null) throw refusal('not-ours');
      const known = settings.receive.listeners.map(({ name }) => name);
      if (listeners !== 'all' && !listeners.every((name) => known.includes(name))) {
        throw new AdminRefusal(
          'unknown',
          `There is no such listener. Available listeners: ${known.join(', ')}.`,
        );
      }
      const command = { type: 'ChooseMailChecks', listeners, seals, sealer: domain, at: by.atMs } as const;
      await perform(deps, mailChecksDecider, MAIL_CHECKS_STREAM, command, by);
    },
  };
}

const WHY_NOT: Readonly<Record<FoundRecord['found'], string>> = {
  ours: 'there',
  missing: 'no record found',
  revoked: 'the record marks the key as revoked',
  another: 'the record contains a different key',
  several: 'multiple records found',
  unknown: 'DNS is not responding',
};

/** The private keys and what they are for, recorded in one step. */
async function makeKeys(deps: Deps, domain: string, name: string, by: Actor): Promise<void> {
  const owner = { kind: 'authority', id: `dkim-${domain}` } as const;
  const meta = metaOf(by);
  const made = await Promise.all(
    KINDS.map(async ({ algorithm, suffix, key }, index) => {
      const { keyId, publicKey, draft } = await generateKey(deps, key, owner, 'sign', meta);
      const facts: DkimKey = {
        algorithm,
        selector: `${name}${suffix}`,
        keyId,
        publicKey: toBase64Url(publicKey),
      };
      return { draft: draft(index), facts };
    }),
  );
  const stream = dkimStream(domain);
  const stored = await deps.ledger.readStream(stream);
  const command = { type: 'MakeDkimKeys', name, keys: made.map(({ facts }) => facts), at: by.atMs } as const;
  const decision = dkimDecider.decide(command, foldStream(dkimDecider, stored));
  if (decision.kind === 'refused') throw refusal(decision.refusal);
  const events = decision.events.map((event, index) =>
    draftOf(dkimDecider, stream, event, meta, made.length + index),
  );
  await appendWithRetry(deps.ledger, [...made.map(({ draft }) => draft), ...events], {
    stream,
    version: stored.length,
  });
}

function rowOf(domain: string, { name, status, since, keys }: DkimKeys): DkimKeysRow {
  return {
    name,
    status,
    sinceMs: since,
    records: keys.map((key) => {
      const text = dkimRecord(key, status === 'revoked');
      const host = dkimName(key.selector, domain);
      return { name: host, text, zoneLine: `${host}. 3600 IN TXT ${zoneText(text)}` };
    }),
    recordsUntilMs: status === 'former' ? since + RECORD_STAYS_MS : null,
  };
}

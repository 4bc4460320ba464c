/** Fetches what a domain publishes. A domain that publishes nothing costs one DNS query. Never rejects. */
import { randomBytes } from 'node:crypto';
import type { VerifiedStatement } from '#domain/pki/discovery/discovered-domain.ts';
import { HTTPS_POINTER, isDiscoveryRecord, isWithdrawal } from '#domain/pki/discovery/statement.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { queryDane } from '#node/pki/key-search/sources.ts';
import { TXT } from '#node/platform/fetch/dns-query.ts';
import type { DnsResult, FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';
import { documentUrl, recordName } from './locations.ts';
import { readStatement, withKeys } from './verify-statement.ts';

const TIMEOUT_MS = 20_000; // Longer than a message waits: a slow response serves the next attempt.
const DOCUMENT_BYTES_MAX = 64 * 1024;
const DNS_NAME_CHARS_MAX = 253;
/** A PEM certificate or an armoured key: the base64 text, without armour headers and checksum. */
const BLOCK = /^-----BEGIN [A-Z ]+-----\n(?:[\w-]+: .*\n)*\n?((?:[A-Za-z0-9+/]+={0,2}\n)+)/gm;

export type ChannelResult =
  /** `assumedFrom` is the DNS error that was taken to mean this. */
  | { readonly kind: 'none'; readonly assumedFrom?: string }
  /** DNS has a statement, but the zone is unsigned or the resolver does not validate. */
  | { readonly kind: 'unvalidated'; readonly text: string }
  | { readonly kind: 'failed'; readonly why: string }
  | { readonly kind: 'found'; readonly text: string; readonly statement: VerifiedStatement };

export type DomainLookup = Readonly<Record<VerifiedStatement['via'], ChannelResult>>;

interface Ports {
  readonly fetch: FetchPort;
  readonly nowMs: () => number;
}

const NONE: ChannelResult = { kind: 'none' };
const failure = ({ message }: Error): ChannelResult => ({ kind: 'failed', why: message });

/** `domain` must be canonical. */
export async function lookUpDomain(ports: Ports, domain: string): Promise<DomainLookup> {
  const name = recordName(domain);
  if (domain.startsWith('[') || name.length > DNS_NAME_CHARS_MAX) return { dnssec: NONE, https: NONE };
  const response = await announcementOf(ports.fetch, domain).catch(
    ({ message }: Error) => ({ kind: 'failed', detail: message }) as const,
  );
  if (response.kind !== 'ok') {
    const why = `${name}: ${response.detail}`;
    const result: ChannelResult =
      response.kind === 'broken-zone' ? { kind: 'none', assumedFrom: why } : { kind: 'failed', why };
    return { dnssec: result, https: result };
  }
  const texts = response.records.map((record) => Buffer.from(record).toString('latin1'));
  const statements = texts.filter((text) => isDiscoveryRecord(text) && !text.startsWith(HTTPS_POINTER));
  const [dnssec, https] = await Promise.all([
    fromDns(ports, domain, statements, response.validated).catch(failure),
    texts.some((text) => text.startsWith(HTTPS_POINTER)) ? fromHttps(ports, domain).catch(failure) : NONE,
  ]);
  return { dnssec, https };
}

/**
 * Some zones fail for every name that they lack, for example because of a broken wildcard. They publish nothing, and their
 * mail must not wait. A signed zone still counts as failed, since an attacker could cause the same errors.
 */
async function announcementOf(
  fetch: FetchPort,
  domain: string,
): Promise<DnsResult | { readonly kind: 'broken-zone'; readonly detail: string }> {
  const txt = (name: string): Promise<DnsResult> => fetch.askDns({ name, type: TXT, timeoutMs: TIMEOUT_MS });
  const unknownName = (): Promise<DnsResult> => txt(`_${randomBytes(6).toString('hex')}.${domain}`);
  const first = await txt(recordName(domain));
  if (!isServerFailure(first)) return first;
  const [before, apex] = await Promise.all([unknownName(), txt(domain)]);
  if (!isServerFailure(before) || apex.kind !== 'ok' || apex.validated) return first;
  // During an outage, the resolver may still have the domain's TXT records. Nobody asks for this type.
  const live = await fetch.dnsRecords({ name: domain, type: 'PTR', timeoutMs: TIMEOUT_MS, fresh: true });
  if (live.kind !== 'none' && live.kind !== 'ok') return first;
  // An outage may have just ended. Resolvers cache failures (RFC 9520), so only a new name is sure to show that.
  const [second, after] = await Promise.all([txt(recordName(domain)), unknownName()]);
  if (!isServerFailure(second) || !isServerFailure(after)) return second;
  return { kind: 'broken-zone', detail: second.detail };
}

/** A timeout or a lost connection says nothing about the zone. */
const isServerFailure = (result: DnsResult): result is FetchFailure & { readonly code: 'ESERVFAIL' } =>
  result.kind === 'failed' && result.code === 'ESERVFAIL';

async function fromDns(
  { fetch, nowMs }: Ports,
  domain: string,
  [text, ...others]: readonly string[],
  isValidated: boolean,
): Promise<ChannelResult> {
  if (text === undefined) return NONE;
  if (!isValidated) return { kind: 'unvalidated', text };
  if (others.length > 0) throw new Error('DNS has more than one statement');
  const signed = readStatement(text, domain, nowMs());
  const candidates: Uint8Array[] = [];
  if (!isWithdrawal(signed)) {
    const keys = await queryDane({ fetch, address: domainKeysAddress(domain), timeoutMs: TIMEOUT_MS });
    if (keys.kind !== 'answered') throw new Error(keys.why);
    candidates.push(...keys.found.certificates, ...keys.found.openPgp);
  }
  return { kind: 'found', text, statement: await withKeys(signed, candidates, 'dnssec', nowMs()) };
}

async function fromHttps({ fetch, nowMs }: Ports, domain: string): Promise<ChannelResult> {
  const url = documentUrl(domain);
  const limits = { timeoutMs: TIMEOUT_MS, bytesMax: DOCUMENT_BYTES_MAX };
  const response = await fetch.exchange({ method: 'GET', url, headers: {}, redirects: 'none', ...limits });
  if (response.kind !== 'ok') throw new Error(`${url}: ${response.detail}`);
  if (response.status !== 200) throw new Error(`${url}: HTTP status ${response.status}`);
  const lines = new TextDecoder().decode(response.bytes).split(/\r\n?|\n/);
  const document = lines.map((line) => `${line.trim()}\n`).join('');
  const text = document.trimStart().split('\n', 1)[0] ?? '';
  const signed = readStatement(text, domain, nowMs());
  const candidates = [...document.matchAll(BLOCK)].map(([, base64 = '']) => Buffer.from(base64, 'base64'));
  return { kind: 'found', text, statement: await withKeys(signed, candidates, 'https', nowMs()) };
}

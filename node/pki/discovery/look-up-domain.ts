/** Fetches what a domain publishes. A domain that publishes nothing costs one DNS query. Never rejects. */
import type { VerifiedStatement } from '#domain/pki/discovery/discovered-domain.ts';
import { HTTPS_POINTER, isDiscoveryRecord, isWithdrawal } from '#domain/pki/discovery/statement.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { queryDane } from '#node/pki/key-search/query-dane.ts';
import { TXT_RECORD_TYPE } from '#node/platform/fetch/dns-query.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { documentUrl, recordName } from './locations.ts';
import { readStatement, resolveStatementKeys } from './verify-statement.ts';

const TIMEOUT_MS = 20_000; // Longer than a message waits: a slow response serves the next attempt.
const DOCUMENT_BYTES_MAX = 64 * 1024;
const DNS_NAME_CHARS_MAX = 253;
/** A PEM certificate or an armoured key: the base64 text, without armour headers and checksum. */
const BLOCK = /^-----BEGIN [A-Z ]+-----\n(?:[\w-]+: .*\n)*\n?((?:[A-Za-z0-9+/]+={0,2}\n)+)/gm;

export type ChannelResult =
  | { readonly kind: 'none' }
  /** DNS has a statement, but the zone is unsigned or the resolver does not validate. */
  | { readonly kind: 'unvalidated'; readonly text: string }
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'found'; readonly text: string; readonly statement: VerifiedStatement };

export type DomainLookup = Readonly<Record<VerifiedStatement['via'], ChannelResult>>;

interface Ports {
  readonly fetch: FetchPort;
  readonly nowMs: () => number;
}

const NONE: ChannelResult = { kind: 'none' };
const toFailure = ({ message }: Error): ChannelResult => ({ kind: 'failed', reason: message });

/** `domain` must be canonical. */
export async function lookUpDomain(ports: Ports, domain: string): Promise<DomainLookup> {
  const name = recordName(domain);
  if (domain.startsWith('[') || name.length > DNS_NAME_CHARS_MAX) return { dnssec: NONE, https: NONE };
  const response = await ports.fetch
    .lookUpDns({ name, type: TXT_RECORD_TYPE, timeoutMs: TIMEOUT_MS })
    .catch(({ message }: Error) => ({ kind: 'failed', detail: message }) as const);
  if (response.kind !== 'ok') {
    const result: ChannelResult = { kind: 'failed', reason: `${name}: ${response.detail}` };
    return { dnssec: result, https: result };
  }
  const texts = response.records.map((record) => Buffer.from(record).toString('latin1'));
  const statements = texts.filter((text) => isDiscoveryRecord(text) && !text.startsWith(HTTPS_POINTER));
  const [dnssec, https] = await Promise.all([
    verifyDnsStatement(ports, domain, statements, response.validated).catch(toFailure),
    texts.some((text) => text.startsWith(HTTPS_POINTER))
      ? fetchHttpsDocument(ports, domain).catch(toFailure)
      : NONE,
  ]);
  return { dnssec, https };
}

async function verifyDnsStatement(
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
    if (keys.kind !== 'success') throw new Error(keys.reason);
    candidates.push(...keys.found.certificates, ...keys.found.openPgp);
  }
  return {
    kind: 'found',
    text,
    statement: await resolveStatementKeys(signed, candidates, 'dnssec', nowMs()),
  };
}

async function fetchHttpsDocument({ fetch, nowMs }: Ports, domain: string): Promise<ChannelResult> {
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
  return { kind: 'found', text, statement: await resolveStatementKeys(signed, candidates, 'https', nowMs()) };
}

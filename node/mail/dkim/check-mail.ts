/**
 * Checks SPF, DKIM, DMARC and ARC on an unmodified incoming message (RFC 7208, 6376, 7489, 8617), using mailauth.
 *
 * Never rejects: a DNS failure yields `temperror` and processing continues. These results do not identify the author,
 * so only personal signatures are shown to the recipient (domain/mail/structure/verdict.ts).
 */
import { isIP } from 'node:net';
import type { ARCData, ARCResult, DNSResolver, SPFResult } from 'mailauth';
import type { ReceivedMessage } from '#domain/mail/stages.ts';
import {
  type AuthenticationResults,
  type AuthResult,
  type CheckResults,
  parseAuthResult,
} from '#domain/policy/mail-authentication.ts';
import { isAllowedAddress } from '#node/platform/fetch/address-guard.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { createLimitedResolver } from './limited-resolver.ts';
import type { VerifiedSignatures } from './verify-signatures.ts';

const LINE_CHARS_MAX = 900; // Below the limit of 998 (RFC 5322 §2.1.1).

const AMBIGUOUS_AUTHOR = {
  status: { result: 'fail' },
  info: 'dmarc=fail (malformed or ambiguous From field)',
};

type Ports = Pick<FetchPort, 'resolveRecords'>;

/** The libraries are large, so they are loaded only if checks are enabled. */
async function loadLibraries() {
  const mailauth = await import('mailauth');
  const { verifySignatures } = await import('./verify-signatures.ts');
  const { default: parseAddresses } = await import('nodemailer/lib/addressparser/index.js');
  return { mailauth, verifySignatures, parseAddresses };
}

type Libraries = Awaited<ReturnType<typeof loadLibraries>>;

/** Rejects if the libraries cannot be loaded, as during an upgrade, so that the message waits instead of passing unchecked. */
export async function checkMessageAuthentication(
  message: ReceivedMessage,
  hostname: string,
  fetch: Ports,
): Promise<AuthenticationResults> {
  const { peerAddress } = message.header.session;
  const libraries = await loadLibraries();
  try {
    const dns = createLimitedResolver(fetch);
    const authResults = await authenticate(message, hostname, dns.resolve as never, libraries);
    const dmarc = await checkDmarc(authResults, dns.resolve as never, libraries);
    const { checks, parts } = summariseResults(authResults, dmarc, peerAddress);
    const chain = checks.arc === 'pass' || checks.arc === 'none' ? checks.arc : 'fail';
    return {
      words: checks,
      results: formatResults(hostname, parts),
      chain: dns.hasFailures() ? null : chain,
    };
  } catch {
    // A message that the library cannot parse proves nothing.
    const checks: CheckResults = { spf: 'temperror', dkim: 'temperror', dmarc: 'temperror', arc: 'none' };
    const parts = ['spf=temperror', 'dkim=temperror', 'dmarc=temperror'];
    return { words: checks, results: formatResults(hostname, parts), chain: null };
  }
}

/** The result of each check, and the parts of the Authentication-Results field. */
function summariseResults(
  { dkim, spf, arc }: MethodResults,
  dmarc: Awaited<ReturnType<typeof checkDmarc>>,
  peerAddress: string,
): { checks: CheckResults; parts: string[] } {
  // An internal server relayed the message, so the original client's address is unknown.
  const isRelayed = !isAllowedAddress(peerAddress, null) && spf.status.result !== 'pass';
  const dkimResults = (dkim.results ?? []).map(({ status }) => parseAuthResult(status.result));
  const dmarcResult = dmarc ? parseAuthResult(dmarc.status.result) : 'none';
  const checks: CheckResults = {
    spf: isRelayed ? 'none' : parseAuthResult(spf.status.result),
    dkim: bestResult(dkimResults),
    dmarc: isRelayed && dmarcResult === 'fail' ? 'none' : dmarcResult,
    arc: parseAuthResult(arc.status.result),
  };
  const parts = [
    ...(dkim.results ?? []).map(({ info }) => info),
    ...(isRelayed ? ['spf=none (received from an internal server)'] : [spf.info]),
    ...(isRelayed && dmarcResult === 'fail'
      ? ['dmarc=none (SPF is not known)']
      : [dmarc ? dmarc.info : undefined]),
    arc.info,
  ].filter((part): part is string => typeof part === 'string' && part !== '');
  return { checks, parts };
}

interface MethodResults {
  readonly dkim: VerifiedSignatures;
  readonly spf: SPFResult;
  readonly arc: ARCResult;
}

/** The steps of mailauth's `authenticate`, which cannot be given another DKIM verifier. */
async function authenticate(
  { header, octets }: ReceivedMessage,
  hostname: string,
  resolver: DNSResolver,
  { mailauth, verifySignatures }: Libraries,
): Promise<MethodResults> {
  const { peerAddress: ip } = header.session;
  const { sender } = header.envelope;
  const options = { resolver, ...(sender !== null && { sender }) };
  const name = header.session.helo || ip;
  const helo = isIP(name) ? `[${name}]` : name;
  const dkim = await verifySignatures(octets.chunks(), options);
  const spf = await mailauth.spf({ ...options, ip, helo, mta: hostname, strict: true });
  const arc = await mailauth.arc(dkim.arc as ARCData, { resolver, ip, strict: true });
  return { dkim, spf, arc };
}

/** Parses From itself, because mailauth's strict mode rejects display names that mail clients accept. */
async function checkDmarc(
  { dkim, spf, arc }: MethodResults,
  resolver: DNSResolver,
  { mailauth, parseAddresses }: Libraries,
) {
  const values = (dkim.headers?.parsed ?? [])
    .filter(({ key }) => key === 'from')
    .map(({ line }) => line.toString().replace(/^[^:]*:/, ''))
    .map((value) => withoutDisplayName(value.trim()));
  const authors = values.flatMap((value) => parseAddresses(value, { flatten: true }));
  const result = await mailauth.dmarc({
    headerFrom: authors.map(({ address }) => address).filter(Boolean),
    fromFields: values.length,
    spfDomains: spf.status.result === 'pass' ? [spf.domain] : [],
    dkimDomains: (dkim.results ?? []).flatMap(({ status, signingDomain }) =>
      status.result === 'pass' && signingDomain ? [{ domain: signingDomain }] : [],
    ),
    arcResult: arc,
    resolver,
    strict: true,
  });
  // mailauth skips DMARC unless From has exactly one valid domain, but a mail client still shows some address from it.
  return result || (values.some((value) => /@[^@]*\./.test(value)) ? AMBIGUOUS_AUTHOR : null);
}

/**
 * Reduces a field that ends in its only `<address>` to that address, because the parser rejects an unquoted `@` in a
 * display name. A field that could be a list of addresses is returned unchanged.
 */
function withoutDisplayName(value: string): string {
  // Some bounces have their author in the name, and an empty address.
  const bounceAuthor = /^"?([^\s"()<>\\]+)"?\s*<>$/.exec(value)?.[1];
  if (bounceAuthor) return bounceAuthor;
  let bare = '';
  let commentDepth = 0;
  let isQuoted = false;
  for (const [token] of value.matchAll(/\\.?|["()]|[^\\"()]+/gs)) {
    if (token === '"' && commentDepth === 0) isQuoted = !isQuoted;
    else if (isQuoted) continue;
    else if (token === '(') commentDepth += 1;
    else if (token === ')' && commentDepth > 0) commentDepth -= 1;
    else if (commentDepth === 0) bare += token;
  }
  const address = /^[^<>@\\]*(?:@[^<>,;:\\]*)?(<[^<>@]+@[^<>]+>)$/.exec(bare)?.[1];
  return address && value.endsWith(address) && !isQuoted && commentDepth === 0 ? address : value;
}

const RESULT_PRIORITY: readonly AuthResult[] = [
  'pass',
  'temperror',
  'fail',
  'policy',
  'permerror',
  'neutral',
  'none',
];

/** One valid signature is enough (RFC 6376 §6.1). */
const bestResult = (results: readonly AuthResult[]): AuthResult =>
  RESULT_PRIORITY.find((result) => results.includes(result)) ?? 'none';

/** Puts each method on its own line. Values are sanitised so that a sender cannot inject line breaks. */
function formatResults(hostname: string, parts: readonly string[]): string {
  const lines = parts.map((part) => part.replace(/\s+/g, ' ').replace(/[^\x20-\x7e]/g, '?'));
  const truncated = lines.map((line) =>
    line.length > LINE_CHARS_MAX ? withoutComments(line).slice(0, LINE_CHARS_MAX) : line,
  );
  return [hostname, ...(truncated.length > 0 ? truncated : ['none'])].join(';\r\n\t');
}

const withoutComments = (text: string): string => text.replace(/ ?\([^()]*\)/g, '');

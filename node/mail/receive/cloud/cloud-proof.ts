/**
 * Whose mail it is that comes from a cloud, by what the cloud or the customer's own rule has written into its header. Pure.
 *
 * Exchange Online removes such fields from what its customers send and writes its own: the tenant's GUID, and whether one of
 * its people wrote the mail (`AuthAs: Internal`). At Google the customer's rule writes a secret word. What stands there
 * twice proves nothing. Anyone can write these fields, so that they are read on a connection from the cloud only.
 */

import { createHash, timingSafeEqual } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { fieldsNamed, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import type { CloudOrigin, SessionFacts } from '#domain/formats/smtp/envelope.ts';
import { MARKS } from '#domain/mail/cloud/cloud-routes.ts';
import type { CloudPeer } from './cloud-servers.ts';

/** What Exchange Online shows, whatever authority issued it. */
const EXCHANGE_NAME = 'mail.protection.outlook.com';

const NONE: CloudRecognition = { kind: 'none' };

const TENANT = 'x-ms-exchange-crosstenant-id';
const AUTHENTICATED_AS = 'x-ms-exchange-crosstenant-authas';
const FROM_INSIDE = MARKS.fromInside.toLowerCase();
const FROM_OUTSIDE = MARKS.fromOutside.toLowerCase();
const OUTGOING = MARKS.outgoing.toLowerCase();
const INCOMING = MARKS.incoming.toLowerCase();
const SECRET = new Set([FROM_INSIDE, FROM_OUTSIDE, OUTGOING, INCOMING]);

const MARK_CHARS_MAX = 200; // Ours are shorter.
const OWN_ROUNDS_MAX = 6; // In, forwarded out, and each of them once again.

export interface CloudProof {
  /** Null: it is from nobody whom we know. */
  readonly origin: CloudOrigin | null;
  /** The header without the fields that only we and the customer's rules may see. */
  readonly header: Buffer;
  /** It has been here too often. */
  readonly isLoop: boolean;
}

/** `header`: all lines up to the empty one. `hostname`: ours, as in our `Received` fields. */
export function proveCloudMail(header: Buffer, connection: CloudConnection, hostname: string): CloudProof {
  const parsed = parseHeader(header, 0);
  if (parsed === null) return { origin: null, header, isLoop: false };
  const by = `by ${hostname} with `;
  const rounds = fieldsNamed(parsed, 'received').filter(({ value }) => value.includes(by)).length;
  return {
    origin: originOf(parsed, connection),
    header: withoutSecrets(header, parsed),
    isLoop: rounds > OWN_ROUNDS_MAX,
  };
}

function originOf(header: Header, { peers, isUnverified }: CloudConnection): CloudOrigin | null {
  const found = peers.flatMap((peer) => {
    const by = peer.kind === 'exchange-online' ? byExchange(header, peer) : byGoogle(header, peer);
    return by === null ? [] : [{ server: peer.name, by: isUnverified ? ('stranger' as const) : by }];
  });
  const [only, ...others] = found;
  if (!only || others.length > 0) return null;
  const marks = { out: markOf(header, OUTGOING), in: markOf(header, INCOMING) };
  return { ...only, ...(marks.out && { outMark: marks.out }), ...(marks.in && { inMark: marks.in }) };
}

/** The value of a field that stands there once; else null. */
function onlyValue(header: Header, name: string): string | null {
  const [only, ...others] = fieldsNamed(header, name);
  return only && others.length === 0 ? only.value : null;
}

function byExchange(header: Header, { tenantId }: CloudPeer): CloudOrigin['by'] | null {
  if (tenantId === null || onlyValue(header, TENANT)?.toLowerCase() !== tenantId) return null;
  return onlyValue(header, AUTHENTICATED_AS)?.toLowerCase() === 'internal' ? 'tenant' : 'stranger';
}

function byGoogle(header: Header, { proofs }: CloudPeer): CloudOrigin['by'] | null {
  const [inside, outside] = [FROM_INSIDE, FROM_OUTSIDE].map((name) => fieldsNamed(header, name));
  const [only, ...others] = [...(inside ?? []), ...(outside ?? [])];
  if (!only || others.length > 0) return null;
  const digest = createHash('sha256').update(only.value).digest();
  // Each is compared to its end: the time tells nothing.
  const isProven = proofs.map((proof) => proof.length === digest.length && timingSafeEqual(proof, digest));
  if (!isProven.includes(true)) return null;
  return only.key === FROM_INSIDE ? 'tenant' : 'stranger';
}

/** The keyed mark behind the secret words, for who can check it. */
function markOf(header: Header, name: string): string | null {
  const mark = /(?:^|\s)(v1\.[\w.-]+)$/.exec(onlyValue(header, name) ?? '')?.[1];
  return mark !== undefined && mark.length <= MARK_CHARS_MAX ? mark : null;
}

function withoutSecrets(header: Buffer, { fields }: Header): Buffer {
  const kept: Buffer[] = [];
  let from = 0;
  for (const { key, start, end } of fields) {
    if (!SECRET.has(key)) continue;
    kept.push(header.subarray(from, start));
    from = end;
  }
  return from === 0 ? header : Buffer.concat([...kept, header.subarray(from)]);
}

export interface CloudConnection {
  /** Those of ours that may have sent the mail. */
  readonly peers: readonly CloudPeer[];
  /** From an address of which the cloud says that it has not verified the mail itself. */
  readonly isUnverified: boolean;
}

type Peer = Pick<SessionFacts, 'peerAddress' | 'tls' | 'clientCertificate'>;

/** `problem`: its address is right, and nothing else; an operator should know. */
export type CloudRecognition =
  | { readonly kind: 'cloud'; readonly connection: CloudConnection }
  | { readonly kind: 'doubtful'; readonly server: string; readonly problem: string }
  | { readonly kind: 'none' };

/**
 * Whether a connection comes from a cloud in which one of our mail servers lives. All customers of that cloud share its
 * addresses and its certificate, so that only the mail's header can say whose it is (cloud-proof.ts).
 */
export function recogniseCloud(peers: readonly CloudPeer[], session: Peer): CloudRecognition {
  if (peers.length === 0) return NONE;
  const family = isIPv6(session.peerAddress) ? 'ipv6' : 'ipv4';
  const isVerified = peers.filter(({ ranges }) => ranges.check(session.peerAddress, family));
  const near =
    isVerified.length > 0
      ? isVerified
      : peers.filter(({ unverified }) => unverified.check(session.peerAddress, family));
  const [first] = near;
  if (!first) return NONE;
  const proven = near.filter(({ kind }) => whyNot(kind, session) === null);
  if (proven.length > 0)
    return { kind: 'cloud', connection: { peers: proven, isUnverified: isVerified.length === 0 } };
  return { kind: 'doubtful', server: first.name, problem: whyNot(first.kind, session) ?? '' };
}

function whyNot(kind: CloudPeer['kind'], { tls, clientCertificate }: Peer): string | null {
  if (tls === null) return 'no TLS'; // What follows could be read, and written, on the way.
  if (kind === 'google-workspace') return null;
  if (!clientCertificate) return 'no client certificate';
  if (clientCertificate.authority !== 'public') return 'its client certificate is not valid';
  return clientCertificate.names.includes(EXCHANGE_NAME) ? null : 'its client certificate has another name';
}

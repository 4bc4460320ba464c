/**
 * Identifies the tenant of a message from a cloud provider, by header fields that the provider or the customer's rule
 * added. Pure.
 *
 * Exchange Online strips such fields from submitted mail and adds its own: the tenant's GUID, and `AuthAs: Internal` if
 * one of its users wrote the message. With Google, the customer's rule adds a shared secret. A duplicated field proves
 * nothing. Anyone can write these fields, so they are read only on connections from the provider.
 */

import { createHash, timingSafeEqual } from 'node:crypto';
import { fieldsNamed, type Header, parseHeader } from '#domain/formats/mime/header.ts';
import type { CloudOrigin } from '#domain/formats/smtp/envelope.ts';
import { CLOUD_HEADERS } from '#domain/mail/cloud/cloud-routes.ts';
import type { CloudPeer } from './cloud-servers.ts';
import type { CloudConnection } from './recognise-cloud.ts';

const TENANT_ID_FIELD = 'x-ms-exchange-crosstenant-id';
const AUTH_AS_FIELD = 'x-ms-exchange-crosstenant-authas';
const FROM_INSIDE = CLOUD_HEADERS.fromInside.toLowerCase();
const FROM_OUTSIDE = CLOUD_HEADERS.fromOutside.toLowerCase();
const OUTGOING = CLOUD_HEADERS.outgoing.toLowerCase();
const INCOMING = CLOUD_HEADERS.incoming.toLowerCase();
const SECRET_FIELDS = new Set([FROM_INSIDE, FROM_OUTSIDE, OUTGOING, INCOMING]);

const LOOP_MARK_CHARS_MAX = 200; // Our own marks are shorter.
const OWN_HOPS_MAX = 6; // Incoming, forwarded out, and a second pass of each.

export interface TenantIdentification {
  /** Null if the message is not from a known tenant. */
  readonly origin: CloudOrigin | null;
  /** The header without the secret fields. */
  readonly header: Buffer;
  /** The message has passed through this gateway too often. */
  readonly isLoop: boolean;
}

/** `header` is everything before the empty line. `hostname` is ours, as in our `Received` fields. */
export function identifyCloudTenant(
  header: Buffer,
  connection: CloudConnection,
  hostname: string,
): TenantIdentification {
  const parsed = parseHeader(header, 0);
  if (parsed === null) return { origin: null, header, isLoop: false };
  const ownHopMarker = `by ${hostname} with `;
  const ownHops = fieldsNamed(parsed, 'received').filter(({ value }) => value.includes(ownHopMarker)).length;
  return {
    origin: identifyOrigin(parsed, connection),
    header: withoutSecrets(header, parsed),
    isLoop: ownHops > OWN_HOPS_MAX,
  };
}

function identifyOrigin(header: Header, { peers, isUnverified }: CloudConnection): CloudOrigin | null {
  const origins = peers.flatMap((peer) => {
    const senderKind =
      peer.kind === 'exchange-online'
        ? identifyExchangeSender(header, peer)
        : identifyGoogleSender(header, peer);
    return senderKind === null
      ? []
      : [{ server: peer.name, by: isUnverified ? ('stranger' as const) : senderKind }];
  });
  const [first, ...others] = origins;
  if (!first || others.length > 0) return null;
  const outMark = extractLoopMark(header, OUTGOING);
  const inMark = extractLoopMark(header, INCOMING);
  return { ...first, ...(outMark && { outMark }), ...(inMark && { inMark }) };
}

/** The value of a field that occurs exactly once; otherwise null. */
function uniqueFieldValue(header: Header, name: string): string | null {
  const [first, ...others] = fieldsNamed(header, name);
  return first && others.length === 0 ? first.value : null;
}

function identifyExchangeSender(header: Header, { tenantId }: CloudPeer): CloudOrigin['by'] | null {
  if (tenantId === null || uniqueFieldValue(header, TENANT_ID_FIELD)?.toLowerCase() !== tenantId) return null;
  return uniqueFieldValue(header, AUTH_AS_FIELD)?.toLowerCase() === 'internal' ? 'tenant' : 'stranger';
}

function identifyGoogleSender(
  header: Header,
  { proofs: secretDigests }: CloudPeer,
): CloudOrigin['by'] | null {
  const [first, ...others] = [FROM_INSIDE, FROM_OUTSIDE].flatMap((name) => fieldsNamed(header, name));
  if (!first || others.length > 0) return null;
  const digest = createHash('sha256').update(first.value).digest();
  // Compares all of them in constant time.
  const matches = secretDigests.map(
    (expected) => expected.length === digest.length && timingSafeEqual(expected, digest),
  );
  if (!matches.includes(true)) return null;
  return first.key === FROM_INSIDE ? 'tenant' : 'stranger';
}

/** Extracts the MAC that follows the shared secrets. `protect` verifies it. */
function extractLoopMark(header: Header, name: string): string | null {
  const loopMark = /(?:^|\s)(v1\.[\w.-]+)$/.exec(uniqueFieldValue(header, name) ?? '')?.[1];
  return loopMark !== undefined && loopMark.length <= LOOP_MARK_CHARS_MAX ? loopMark : null;
}

function withoutSecrets(header: Buffer, { fields }: Header): Buffer {
  const segments: Buffer[] = [];
  let from = 0;
  for (const { key, start, end } of fields) {
    if (!SECRET_FIELDS.has(key)) continue;
    segments.push(header.subarray(from, start));
    from = end;
  }
  return from === 0 ? header : Buffer.concat([...segments, header.subarray(from)]);
}

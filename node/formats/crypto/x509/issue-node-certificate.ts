/**
 * The cluster's internal CAs, and the certificates that they issue for gateways and etcd. They are unrelated to mail
 * and trusted only within the cluster.
 */

import { isIP } from 'node:net';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  boolean,
  type DerNode,
  ia5String,
  implicit,
  integer,
  octetString,
  oid,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '../key-operations/port.ts';
import type { X509Certificate } from './certificate.ts';
import {
  extension,
  issueSelfSigned,
  issueSignedBy,
  type KeyToCertify,
  usageBits,
} from './certificate-content.ts';
import { writeName } from './distinguished-name.ts';

const ORGANIZATION = { oid: OID.organizationName, value: 'Sealgate cluster' };

/** A member whose clock is behind must still be able to connect to its peers, which also lets it detect the skew. */
const BACKDATE_DAYS = 366;

const backdate = ({ publicKey, atMs, validityDays }: KeyToCertify): KeyToCertify => ({
  publicKey,
  atMs: atMs - BACKDATE_DAYS * DAY_MS,
  validityDays: validityDays + BACKDATE_DAYS,
});

/** Self-signed; can issue only end-entity certificates. */
export async function issueNodeCa(
  { commonName, ...key }: KeyToCertify & { readonly commonName: string },
  sign: Signer,
): Promise<X509Certificate> {
  const subject = writeName([ORGANIZATION, { oid: OID.commonName, value: commonName }]);
  return issueSelfSigned({ ...backdate(key), subject }, sequence(boolean(true), integer(0)), sign, () => []);
}

export interface NodeCertificateRequest extends KeyToCertify {
  readonly issuer: X509Certificate;
  /** The etcd user name. Null for server certificates, which would otherwise gain that user's privileges. */
  readonly commonName: string | null;
  /** The host names and IP addresses that peers connect to. */
  readonly hosts: readonly string[];
  readonly uris: readonly string[];
  readonly usages: readonly ('server' | 'client')[];
}

export async function issueNodeCertificate(
  request: NodeCertificateRequest,
  sign: Signer,
): Promise<X509Certificate> {
  const { issuer, commonName, hosts, uris, usages } = request;
  const names = [...hosts.map(writeHostName), ...uris.map((uri) => implicit(6, ia5String(uri)))];
  const purposes = usages.map((usage) => oid(usage === 'server' ? OID.serverAuth : OID.clientAuth));
  const extensions = [
    extension(OID.basicConstraints, sequence(), 'critical'),
    extension(OID.keyUsage, usageBits('digitalSignature'), 'critical'),
    extension(OID.extendedKeyUsage, sequence(...purposes)),
    ...(names.length > 0 ? [extension(OID.subjectAltName, sequence(...names))] : []),
  ];
  const commonNameAttributes = commonName === null ? [] : [{ oid: OID.commonName, value: commonName }];
  const subject = writeName([ORGANIZATION, ...commonNameAttributes]);
  return issueSignedBy(issuer, { ...backdate(request), subject, extensions }, sign, () => []);
}

/** RFC 5280 §4.2.1.6: dNSName [2] or iPAddress [7]. */
function writeHostName(host: string): DerNode {
  const family = isIP(host);
  if (family === 0) return implicit(2, ia5String(host));
  return implicit(7, octetString(family === 4 ? ipv4Octets(host) : ipv6Octets(host)));
}

function ipv4Octets(address: string): Uint8Array {
  return Uint8Array.from(address.split('.'), Number);
}

/** RFC 4291 §2.2, including a trailing IPv4 address. */
function ipv6Octets(address: string): Uint8Array {
  const plain = address.split('%')[0]!.replace(/[\d.]+\.[\d.]+$/, (v4) => {
    const [a = 0, b = 0, c = 0, d = 0] = ipv4Octets(v4);
    return `${((a << 8) | b).toString(16)}:${((c << 8) | d).toString(16)}`;
  });
  const [head = '', tail] = plain.split('::');
  const groups = (text: string): number[] =>
    text === '' ? [] : text.split(':').map((group) => Number.parseInt(group, 16));
  const first = groups(head);
  const last = tail === undefined ? [] : groups(tail);
  const all = [...first, ...new Array<number>(8 - first.length - last.length).fill(0), ...last];
  return Uint8Array.from(all.flatMap((group) => [group >> 8, group & 0xff]));
}

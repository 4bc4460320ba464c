/** Recognises a connection from a cloud provider by its address, its TLS and its client certificate. Pure. */

import { isIPv6 } from 'node:net';
import type { SessionInfo } from '#domain/formats/smtp/envelope.ts';
import type { CloudPeer } from './cloud-servers.ts';

/** The name in Exchange Online's client certificate, whichever CA issued it. */
const EXCHANGE_NAME = 'mail.protection.outlook.com';

export interface CloudConnection {
  /** Our cloud mail servers that may have sent the message. */
  readonly peers: readonly CloudPeer[];
  /** From an address that the provider uses for mail it has not verified. */
  readonly isUnverified: boolean;
}

type Peer = Pick<SessionInfo, 'peerAddress' | 'tls' | 'clientCertificate'>;

/** `unverified`: the address matches but the other checks fail, which an operator should know. */
export type CloudRecognition =
  | { readonly kind: 'cloud'; readonly connection: CloudConnection }
  | { readonly kind: 'unverified'; readonly server: string; readonly problem: string }
  | { readonly kind: 'none' };

const NONE: CloudRecognition = { kind: 'none' };

/**
 * Checks whether a connection comes from a provider that hosts one of our mail servers. All its customers share the
 * addresses and the certificate, so only the header can identify the tenant (`identifyCloudTenant`).
 */
export function recogniseCloud(peers: readonly CloudPeer[], session: Peer): CloudRecognition {
  if (peers.length === 0) return NONE;
  const family = isIPv6(session.peerAddress) ? 'ipv6' : 'ipv4';
  const regularPeers = peers.filter(({ ranges }) => ranges.check(session.peerAddress, family));
  const candidates =
    regularPeers.length > 0
      ? regularPeers
      : peers.filter(({ unverified }) => unverified.check(session.peerAddress, family));
  const [first] = candidates;
  if (!first) return NONE;
  const verified = candidates.filter(({ kind }) => connectionProblem(kind, session) === null);
  if (verified.length > 0)
    return { kind: 'cloud', connection: { peers: verified, isUnverified: regularPeers.length === 0 } };
  return { kind: 'unverified', server: first.name, problem: connectionProblem(first.kind, session) ?? '' };
}

function connectionProblem(kind: CloudPeer['kind'], { tls, clientCertificate }: Peer): string | null {
  if (tls === null) return 'no TLS'; // The message could be read and altered in transit.
  if (kind === 'google-workspace') return null;
  if (!clientCertificate) return 'no client certificate';
  if (clientCertificate.authority !== 'public') return 'its client certificate is not valid';
  return clientCertificate.names.includes(EXCHANGE_NAME) ? null : 'its client certificate has another name';
}

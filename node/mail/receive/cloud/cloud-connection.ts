/**
 * Whether a connection comes from a cloud in which one of our mail servers lives. All customers of that cloud share its
 * addresses and its certificate, so that only the mail's header can say whose it is (cloud-proof.ts).
 */
import { isIPv6 } from 'node:net';
import type { SessionFacts } from '#domain/formats/smtp/envelope.ts';
import type { CloudPeer } from './cloud-servers.ts';

/** What Exchange Online shows, whatever authority issued it. */
const EXCHANGE_NAME = 'mail.protection.outlook.com';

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

const NONE: CloudRecognition = { kind: 'none' };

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

/**
 * The life cycle of one of our CAs, root or intermediate: created, serials revoked, CRLs issued, private key taken
 * offline and lent back for an hour.
 *
 * Stream `authority/<id>`. Issued certificates have their own streams. The CRL entries are kept here so that
 * revocations and CRL numbers share one order (RFC 5280 §5.2.3: CRL numbers increase monotonically).
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { RevocationReason } from './certificate.ts';

export const caStream = (authorityId: string): string => `authority/${authorityId}`;

/** The self-signed root CA that every installation creates first. */
export const ROOT_CA_ID = 'internal';

/** What an intermediate CA issues: certificates for users, or for the gateway's own TLS servers. */
export type CaPurpose = 'people' | 'servers';

export interface CaDetails {
  readonly authorityId: string;
  /** Absent for a root, which issues whatever no intermediate CA does. */
  readonly purpose?: CaPurpose;
  readonly keyId: string;
  /** Its certificate, DER. */
  readonly der: Base64Url;
  readonly sha256: string;
  readonly subject: string;
  readonly notAfter: Instant;
  /** The CRL distribution point, included in every certificate that the CA issues. */
  readonly crlUrl: string;
}

/** A CRL entry. */
export interface RevokedSerial {
  /** Hex, lower case. */
  readonly serial: string;
  readonly reason: RevocationReason;
  readonly revokedAt: Instant;
  /** When the certificate expires. The entry is dropped from later CRLs (RFC 5280 §3.3). */
  readonly notAfter: Instant;
}

/** A linked list: `entry` is the newest CRL entry, and `previous` holds the earlier ones. */
export type RevokedList = { readonly entry: RevokedSerial; readonly previous: RevokedList } | null;

export type CaCommand = Timed<
  | ({ type: 'CreateAuthority' } & CaDetails)
  | { type: 'RevokeSerial'; serial: string; reason: RevocationReason; notAfter: Instant }
  | { type: 'RevokeSerials'; serials: readonly SerialWithExpiry[]; reason: RevocationReason }
  | ({ type: 'RecordCrl' } & IssuedCrl)
  /** Takes the private key offline, so that no gateway has it. */
  | { type: 'RemoveAuthorityKey' }
  /** Until then the key is available on one gateway, in memory only. */
  | { type: 'LoadCaKeyTemporarily'; until: Instant }
>;

export type CaEvent = Timed<
  | ({ type: 'AuthorityCreated' } & CaDetails)
  | { type: 'SerialRevoked'; serial: string; reason: RevocationReason; notAfter: Instant }
  | { type: 'SerialsRevoked'; serials: readonly SerialWithExpiry[]; reason: RevocationReason }
  | ({ type: 'CrlIssued' } & IssuedCrl)
  | { type: 'AuthorityKeyRemoved' }
  | { type: 'AuthorityKeyLent'; until: Instant }
>;

export type CaRefusal = 'already-exists' | 'unknown' | 'crl-number-not-next' | 'key-is-here';

/** A hex serial number and its certificate's expiry. */
export type SerialWithExpiry = Pick<RevokedSerial, 'serial' | 'notAfter'>;

/**
 * A complete CRL or, for a long one, only its signature and the number of revocations at the time. Thousands of entries
 * do not fit in an event, and the rest can be rebuilt from the stream (node/pki/ca/own-ca.ts).
 */
export type IssuedCrl = {
  readonly number: number;
  readonly thisUpdate: Instant;
  readonly nextUpdate: Instant;
} & (
  | { readonly der: Base64Url }
  | { readonly der?: never; readonly signature: Base64Url; readonly revokedCount: number }
);

export type CertificateAuthority =
  | { readonly status: 'absent' }
  | {
      readonly status: 'active';
      readonly facts: CaDetails;
      /** A linked list, newest first, so that folding many revocations takes linear time. */
      readonly revoked: RevokedList;
      readonly crl: IssuedCrl | null;
      /** Revocations were recorded after the last CRL. */
      readonly crlIsDue: boolean;
      /** The private key is offline. */
      readonly isKeyOffline?: true;
    };

export const caDecider: Decider<CaCommand, CaEvent, CertificateAuthority, CaRefusal> = {
  initialState: { status: 'absent' },
  schemas: {
    AuthorityCreated: 2,
    SerialRevoked: 1,
    SerialsRevoked: 1,
    CrlIssued: 2,
    AuthorityKeyRemoved: 1,
    AuthorityKeyLent: 1,
  },
  minSchemaVersion: (event) => {
    if (event.type === 'AuthorityCreated') return event.purpose ? 2 : 1;
    return event.type === 'CrlIssued' && event.der === undefined ? 2 : 1;
  },

  decide(command, ca) {
    if (command.type === 'CreateAuthority') {
      if (ca.status !== 'absent') return refuse('already-exists');
      return accept({ type: 'AuthorityCreated', ...pickCaDetails(command), at: command.at });
    }
    if (ca.status === 'absent') return refuse('unknown');
    switch (command.type) {
      case 'RevokeSerial': {
        const { serial, reason, notAfter, at } = command;
        if (revokedEntries(ca.revoked).some((entry) => entry.serial === serial)) return accept();
        return accept({ type: 'SerialRevoked', serial, reason, notAfter, at });
      }
      case 'RecordCrl': {
        const { type: _, at, ...crl } = command;
        if (crl.number !== nextCrlNumber(ca)) return refuse('crl-number-not-next');
        return accept({ type: 'CrlIssued', ...crl, at });
      }
      case 'RevokeSerials': {
        const { reason, at } = command;
        const revokedSerials = new Set(revokedEntries(ca.revoked).map(({ serial }) => serial));
        const serials = command.serials.filter(({ serial }) => !revokedSerials.has(serial));
        return serials.length === 0 ? accept() : accept({ type: 'SerialsRevoked', serials, reason, at });
      }
      case 'RemoveAuthorityKey':
        return ca.isKeyOffline ? accept() : accept({ type: 'AuthorityKeyRemoved', at: command.at });
      case 'LoadCaKeyTemporarily':
        if (!ca.isKeyOffline) return refuse('key-is-here');
        return accept({ type: 'AuthorityKeyLent', until: command.until, at: command.at });
    }
  },

  evolve(ca, event) {
    if (event.type === 'AuthorityCreated') {
      return { status: 'active', facts: pickCaDetails(event), revoked: null, crl: null, crlIsDue: true };
    }
    if (ca.status === 'absent') return ca;
    switch (event.type) {
      case 'SerialRevoked': {
        const { serial, reason, notAfter, at } = event;
        const entry = { serial, reason, notAfter, revokedAt: at };
        return { ...ca, revoked: { entry, previous: ca.revoked }, crlIsDue: true };
      }
      case 'SerialsRevoked': {
        const { serials, reason, at: revokedAt } = event;
        const revoked = serials.reduce<RevokedList>(
          (previous, serial) => ({ entry: { ...serial, reason, revokedAt }, previous }),
          ca.revoked,
        );
        return { ...ca, revoked, crlIsDue: true };
      }
      case 'CrlIssued': {
        const { type: _, at: __, ...crl } = event;
        return { ...ca, crl, crlIsDue: false };
      }
      case 'AuthorityKeyRemoved':
        return { ...ca, isKeyOffline: true };
      case 'AuthorityKeyLent':
        return ca; // For the audit log only: the loan expires by itself.
    }
  },
};

export function nextCrlNumber(ca: CertificateAuthority): number {
  return ca.status === 'active' && ca.crl ? ca.crl.number + 1 : 1;
}

/** The entries for a CRL issued at `thisUpdate`. An entry remains until its certificate expires. */
export function crlEntries(ca: CertificateAuthority, thisUpdate: Instant): readonly RevokedSerial[] {
  if (ca.status === 'absent') return [];
  return revokedEntries(ca.revoked).filter((entry) => entry.notAfter >= thisUpdate);
}

/** The entries of the most recently issued CRL, which excludes later revocations. */
export function issuedCrlEntries(ca: CertificateAuthority): readonly RevokedSerial[] {
  if (ca.status === 'absent' || !ca.crl) return [];
  const { crl } = ca;
  const entries = revokedEntries(ca.revoked).slice(0, crl.der === undefined ? crl.revokedCount : undefined);
  return entries.filter((entry) => entry.notAfter >= crl.thisUpdate);
}

export const countRevoked = (ca: CertificateAuthority): number =>
  ca.status === 'absent' ? 0 : revokedEntries(ca.revoked).length;

/** In the order of revocation. */
export function revokedEntries(list: RevokedList): RevokedSerial[] {
  const entries: RevokedSerial[] = [];
  for (let node = list; node; node = node.previous) entries.push(node.entry);
  return entries.reverse();
}

function pickCaDetails(source: CaDetails): CaDetails {
  const { authorityId, purpose, keyId, der, sha256, subject, notAfter, crlUrl } = source;
  const details = { authorityId, keyId, der, sha256, subject, notAfter, crlUrl };
  return purpose === undefined ? details : { ...details, purpose };
}

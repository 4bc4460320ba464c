/**
 * The life cycle of one of our private keys: generated or imported, retired when a newer key takes over signing,
 * revoked if compromised.
 *
 * Stream `key/<keyId>`. The first event carries the sealed secret, or the key's location in an HSM. A retired or
 * revoked key is kept to decrypt old mail.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import type { RecordedSecret } from './sealed-secret.ts';

export const keyStream = (keyId: string): string => `key/${keyId}`;

export type KeyUsage = 'sign' | 'encrypt' | 'both' | 'authority';

/** A user (`person`) or a CA (`authority`). */
export type KeyOwner =
  { readonly kind: 'person'; readonly address: string } | { readonly kind: 'authority'; readonly id: string };

/** The PKCS#11 URI (RFC 7512) of an HSM key on each gateway that can reach it. Empty while no gateway has access to its token. */
export type HsmKeyUris = Readonly<Record<string, string>>;

/** For an OpenPGP key in an HSM: the id in the token of the primary key and of each subkey, by fingerprint. */
export type HsmParts = Readonly<Record<string, string>>;

export interface KeyDetails {
  readonly keyId: string;
  readonly technology: 'smime' | 'openpgp';
  readonly usage: KeyUsage;
  readonly owner: KeyOwner;
  /** SubjectPublicKeyInfo (DER) or the binary OpenPGP public key. */
  readonly publicKey: Base64Url;
  /** OpenPGP: hex, lower case, primary key. */
  readonly fingerprint?: string;
  /** Absent if the key was generated in an HSM and exists only there. */
  readonly secret?: RecordedSecret;
  /** If set, only these HSMs perform the key's operations. A secret recorded earlier is used only to copy the key to more tokens. */
  readonly resident?: HsmKeyUris;
  /** A gateway has a URI for such a key only if its token has all the parts. */
  readonly hsmParts?: HsmParts;
  /** A token that has this key can wrap it for the tokens that its security officer trusts. */
  readonly wrappable?: true;
  /** The data key of `secret` has been deleted, so the key exists only in HSMs and in older backups. */
  readonly secretErased?: true;
  /** The key was imported, and has since been renewed in an HSM. */
  readonly imported?: true;
  /** The key was merged from a diverged history, and only decrypts. */
  readonly recovered?: true;
}

/** The subject whose data key seals the secret. That data key is erased with the owner. */
export const ownerSubject = (owner: KeyOwner): string =>
  owner.kind === 'person' ? `person/${owner.address}` : `authority/${owner.id}`;

/** An imported key has its own subject, because its owner is not yet known when the secret is sealed. */
export const importSubject = (keyId: string): string => `import/${keyId}`;
export const isImported = ({ secret, imported }: KeyDetails): boolean =>
  imported ?? secret?.subject.startsWith('import/') ?? false;

export const hasSealedCopy = ({ secret, secretErased }: KeyDetails): boolean =>
  secret !== undefined && !secretErased;

/** The gateway and the HSM URI to which a software key was moved. */
export interface MovedKey extends Pick<KeyDetails, 'hsmParts' | 'wrappable'> {
  readonly gateway: string;
  readonly uri: string;
}

export type KeyCommand = Timed<
  | ({ type: 'RecordGeneratedKey' } & KeyDetails)
  | ({ type: 'RecordImportedKey'; origin: KeyImportOrigin } & KeyDetails)
  /** The key has been copied into this gateway's token and works there. */
  | ({ type: 'MoveKeyToHsm' } & MovedKey)
  | { type: 'RecordSecretErasure' }
  /** A gateway can reach the HSM key at this URI. */
  | { type: 'AddKeyHandle'; gateway: string; uri: string }
  /** This gateway's HSM no longer has the key. */
  | { type: 'WithdrawKeyHandle'; gateway: string }
  | { type: 'RetireKey' }
  /** Erased with its owner. Old mail can no longer be decrypted with it. */
  | { type: 'EraseKey' }
  | {
      type: 'RevokeKey';
      reason: KeyRevocationReason;
      /** OpenPGP: the public key including the revocation signature, for publication. */
      publicKey?: Base64Url;
    }
>;

type KeyImportOrigin = 'pkcs12' | 'pkcs8' | 'openpgp';
export type KeyRevocationReason = 'compromised' | 'superseded' | 'owner-left' | 'unspecified';

export type KeyEvent = Timed<
  | ({ type: 'KeyGenerated' } & KeyDetails)
  | ({ type: 'KeyImported'; origin: KeyImportOrigin } & KeyDetails)
  /** OpenPGP: the same key after it was extended, certified or revoked. */
  | { type: 'KeyUpdated'; publicKey: Base64Url }
  | ({ type: 'KeyMovedToHsm' } & MovedKey)
  | { type: 'KeySecretErased' }
  | { type: 'KeyHandleAdded'; gateway: string; uri: string }
  | { type: 'KeyHandleWithdrawn'; gateway: string }
  | { type: 'KeyRetired' }
  /** Follows the first event of a key from a diverged history, which is retired from the start. */
  | { type: 'KeyRecovered' }
  | { type: 'KeyErased' }
  | { type: 'KeyRevoked'; reason: KeyRevocationReason }
>;

export type KeyRefusal = 'already-known' | 'unknown' | 'revoked';

export type KeyRecord =
  | { readonly status: 'absent' }
  | {
      readonly status: 'active' | 'retired' | 'revoked';
      readonly facts: KeyDetails;
      readonly since: Instant;
    };

/** Whether this is the record of an OpenPGP key from before its renewal. Its successor has all its secrets. */
export const hasSuccessor = ({ status, facts }: Exclude<KeyRecord, { status: 'absent' }>): boolean =>
  facts.technology === 'openpgp' && status === 'retired' && !facts.recovered;

export const keyRecordDecider: Decider<KeyCommand, KeyEvent, KeyRecord, KeyRefusal> = {
  initialState: { status: 'absent' },
  schemas: {
    KeyGenerated: 4,
    KeyMovedToHsm: 2,
    KeySecretErased: 1,
    KeyHandleAdded: 1,
    KeyHandleWithdrawn: 1,
    KeyImported: 1,
    KeyUpdated: 1,
    KeyRetired: 1,
    KeyRecovered: 1,
    KeyErased: 1,
    KeyRevoked: 1,
  },
  minSchemaVersion: (event) => {
    if (event.type === 'KeyMovedToHsm') return event.wrappable ? 2 : 1;
    if (event.type !== 'KeyGenerated' || !event.resident) return 1;
    if (event.wrappable) return 4;
    return event.hsmParts ? 3 : 2;
  },

  decide(command, key) {
    if (command.type === 'RecordGeneratedKey') {
      if (key.status !== 'absent') return refuse('already-known');
      return accept({ type: 'KeyGenerated', ...pickKeyDetails(command), at: command.at });
    }
    if (command.type === 'RecordImportedKey') {
      if (key.status !== 'absent') return refuse('already-known');
      return accept({
        type: 'KeyImported',
        ...pickKeyDetails(command),
        origin: command.origin,
        at: command.at,
      });
    }
    if (key.status === 'absent') return command.type === 'EraseKey' ? accept() : refuse('unknown');
    const { at } = command;
    switch (command.type) {
      case 'MoveKeyToHsm':
      case 'RecordSecretErasure':
      case 'AddKeyHandle':
      case 'WithdrawKeyHandle':
        return decideStorage(command, key.facts);
      case 'EraseKey':
        return accept({ type: 'KeyErased', at });
      case 'RetireKey':
        if (key.status === 'revoked') return refuse('revoked'); // Revocation is final.
        if (key.status === 'retired') return accept();
        return accept({ type: 'KeyRetired', at });
      case 'RevokeKey': {
        const { publicKey, reason } = command;
        if (key.status === 'revoked') return accept();
        const revoked = { type: 'KeyRevoked', reason, at } as const;
        return publicKey === undefined
          ? accept(revoked)
          : accept<KeyEvent>({ type: 'KeyUpdated', publicKey, at }, revoked);
      }
    }
  },

  evolve(key, event) {
    switch (event.type) {
      case 'KeyGenerated':
      case 'KeyImported':
        return { status: 'active', facts: pickKeyDetails(event), since: event.at };
    }
    if (key.status === 'absent') return key;
    switch (event.type) {
      case 'KeyMovedToHsm': {
        const resident = { [event.gateway]: event.uri };
        return { ...key, facts: { ...key.facts, resident, ...pickHsmDetails(event) } };
      }
      case 'KeySecretErased':
        return { ...key, facts: { ...key.facts, secretErased: true } };
      case 'KeyHandleAdded': {
        const resident = { ...key.facts.resident, [event.gateway]: event.uri };
        return { ...key, facts: { ...key.facts, resident } };
      }
      case 'KeyHandleWithdrawn': {
        const { [event.gateway]: _, ...resident } = key.facts.resident ?? {};
        return { ...key, facts: { ...key.facts, resident } };
      }
      case 'KeyUpdated':
        return { ...key, facts: { ...key.facts, publicKey: event.publicKey } };
      case 'KeyErased':
        return { status: 'absent' };
      case 'KeyRetired':
        return { ...key, status: 'retired' };
      case 'KeyRecovered':
        return { ...key, status: 'retired', facts: { ...key.facts, recovered: true } };
      case 'KeyRevoked':
        return { ...key, status: 'revoked' };
    }
  },
};

/** The commands that change where a key is stored. */
function decideStorage(
  command: KeyCommand & {
    type: 'MoveKeyToHsm' | 'RecordSecretErasure' | 'AddKeyHandle' | 'WithdrawKeyHandle';
  },
  details: KeyDetails,
): Decision<KeyEvent, KeyRefusal> {
  const { at } = command;
  switch (command.type) {
    case 'MoveKeyToHsm': {
      const { gateway, uri } = command;
      if (details.resident) return accept();
      return accept({ type: 'KeyMovedToHsm', gateway, uri, ...pickHsmDetails(command), at });
    }
    case 'RecordSecretErasure':
      return hasSealedCopy(details) ? accept({ type: 'KeySecretErased', at }) : accept();
    case 'AddKeyHandle': {
      const { gateway, uri } = command;
      if (details.resident?.[gateway] === uri) return accept();
      return accept({ type: 'KeyHandleAdded', gateway, uri, at });
    }
    case 'WithdrawKeyHandle': {
      const { gateway } = command;
      if (!Object.hasOwn(details.resident ?? {}, gateway)) return accept();
      return accept({ type: 'KeyHandleWithdrawn', gateway, at });
    }
  }
}

function pickKeyDetails(source: KeyDetails): KeyDetails {
  const { keyId, technology, usage, owner, publicKey, fingerprint, secret, resident, imported } = source;
  return {
    keyId,
    technology,
    usage,
    owner,
    publicKey,
    ...(fingerprint !== undefined && { fingerprint }),
    ...(secret !== undefined && { secret }),
    ...(resident !== undefined && { resident }),
    ...pickHsmDetails(source),
    ...(imported !== undefined && { imported }),
  };
}

type HsmDetails = Pick<KeyDetails, 'hsmParts' | 'wrappable'>;

const pickHsmDetails = ({ hsmParts, wrappable }: HsmDetails): HsmDetails => ({
  ...(hsmParts && { hsmParts }),
  ...(wrappable && { wrappable }),
});

/**
 * Directory entries for users and keys: certificates as mail clients expect them (RFC 2798, RFC 4523), and OpenPGP keys
 * as GnuPG does.
 *
 * `userSMIMECertificate` is omitted: clients prefer it because the user has signed its contents (RFC 2798 §2.8), and
 * nothing is signed here.
 */
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { keyIdOf } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { addressOfUserId } from '#node/formats/crypto/openpgp/user-id-address.ts';
import type { PublishedKey, PublishedPerson } from '#node/partners/key-server/lookup/port.ts';
import type { Entry } from './message.ts';
import { childDn } from './names.ts';

type Attributes = Entry['attributes'];

export function entryOfPerson(
  { address, name, certificates, openPgp }: PublishedPerson,
  parent: string,
): Entry {
  const classes = ['top', 'person', 'organizationalPerson', 'inetOrgPerson'];
  const displayName = name === '' ? address : name;
  return {
    dn: childDn('mail', address, parent),
    attributes: [
      ['objectClass', openPgp === null ? classes : [...classes, 'pgpKeyInfo']],
      ['cn', [displayName]],
      ['sn', [displayName.split(' ').at(-1) as string]],
      ['mail', [address]],
      ...(certificates.length === 0
        ? []
        : ([['userCertificate;binary', certificates.map(({ der }) => der)]] as const)),
      ...(openPgp === null ? [] : attributesOfKey(openPgp)),
    ],
  };
}

export function entryOfKey(key: PublishedKey, parent: string): Entry {
  const [fingerprint = ''] = key.fingerprints;
  return {
    dn: childDn('gpgFingerprint', fingerprint.toUpperCase(), parent),
    attributes: [['objectClass', ['top', 'pgpKeyInfo']], ...attributesOfKey(key)],
  };
}

/** GnuPG's schema, version 2, has names for only these two algorithms. */
const KEY_TYPES: Readonly<Record<number, string>> = { 1: 'RSA', 17: 'DSS/DH' };

function attributesOfKey(key: PublishedKey): Attributes {
  const { fingerprints, userIds, algorithm, bits, createdAtMs, expiresAtMs, revoked, publicKey } = key;
  const [primary = '', ...subkeys] = fingerprints.map((fingerprint) => fingerprint.toUpperCase());
  const type = KEY_TYPES[algorithm];
  return [
    ['pgpKey', [writeArmour('PUBLIC KEY BLOCK', publicKey, true)]],
    ['pgpCertID', [keyIdOf(primary)]],
    ['pgpKeyID', [keyIdOf(primary).slice(-8)]],
    ['gpgFingerprint', [primary]],
    ...(subkeys.length === 0 ? [] : ([['gpgSubFingerprint', subkeys]] as const)),
    ['pgpUserID', userIds],
    ['gpgMailbox', userIds.flatMap((userId) => addressOfUserId(userId) ?? [])],
    ['pgpKeyCreateTime', [timeText(createdAtMs)]],
    ...(expiresAtMs === null ? [] : ([['pgpKeyExpireTime', [timeText(expiresAtMs)]]] as const)),
    ...(type === undefined ? [] : ([['pgpKeyType', [type]]] as const)),
    ...(bits === null ? [] : ([['pgpKeySize', [String(bits).padStart(5, '0')]]] as const)),
    ['pgpRevoked', [revoked ? '1' : '0']],
    ['pgpDisabled', ['0']],
  ];
}

/** `YYYYMMDDhhmmssZ` */
const timeText = (atMs: number): string =>
  `${new Date(atMs).toISOString().slice(0, 19).replace(/[-T:]/g, '')}Z`;

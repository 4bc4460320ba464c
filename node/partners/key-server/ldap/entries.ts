/**
 * Directory entries for users and keys: certificates as mail clients expect them (RFC 2798, RFC 4523), and OpenPGP keys
 * as GnuPG does.
 *
 * `userSMIMECertificate` is omitted: clients prefer it because the user has signed its contents (RFC 2798 §2.8), and
 * nothing is signed here.
 */
import { writeArmour } from '#node/formats/crypto/openpgp/armour.ts';
import { fingerprintToKeyId } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { parseUserIdAddress } from '#node/formats/crypto/openpgp/user-id-address.ts';
import type { PublishedKey, PublishedUser } from '#node/partners/key-server/lookup/port.ts';
import type { Entry } from './message.ts';
import { childDn } from './names.ts';

type Attributes = Entry['attributes'];

/** An attribute without values is omitted. */
const optionalAttribute = (name: string, values: Attributes[number][1]): Attributes =>
  values.length === 0 ? [] : [[name, values]];

export function toUserEntry({ address, name, certificates, openPgp }: PublishedUser, parent: string): Entry {
  const classes = ['top', 'person', 'organizationalPerson', 'inetOrgPerson'];
  const displayName = name === '' ? address : name;
  return {
    dn: childDn('mail', address, parent),
    attributes: [
      ['objectClass', openPgp === null ? classes : [...classes, 'pgpKeyInfo']],
      ['cn', [displayName]],
      ['sn', [displayName.split(' ').at(-1) as string]],
      ['mail', [address]],
      ...optionalAttribute(
        'userCertificate;binary',
        certificates.map(({ der }) => der),
      ),
      ...(openPgp === null ? [] : keyAttributes(openPgp)),
    ],
  };
}

export function toKeyEntry(key: PublishedKey, parent: string): Entry {
  const [fingerprint = ''] = key.fingerprints;
  return {
    dn: childDn('gpgFingerprint', fingerprint.toUpperCase(), parent),
    attributes: [['objectClass', ['top', 'pgpKeyInfo']], ...keyAttributes(key)],
  };
}

/** GnuPG's schema, version 2, has names for only these two algorithms. */
const KEY_TYPES: Readonly<Record<number, string>> = { 1: 'RSA', 17: 'DSS/DH' };
const SHORT_KEY_ID_DIGITS = 8;
const KEY_SIZE_DIGITS = 5;

function keyAttributes(key: PublishedKey): Attributes {
  const { fingerprints, userIds, algorithm, bits, createdAtMs, expiresAtMs, revoked, publicKey } = key;
  const [primary = '', ...subkeys] = fingerprints.map((fingerprint) => fingerprint.toUpperCase());
  const type = KEY_TYPES[algorithm];
  return [
    ['pgpKey', [writeArmour('PUBLIC KEY BLOCK', publicKey)]],
    ['pgpCertID', [fingerprintToKeyId(primary)]],
    ['pgpKeyID', [fingerprintToKeyId(primary).slice(-SHORT_KEY_ID_DIGITS)]],
    ['gpgFingerprint', [primary]],
    ...optionalAttribute('gpgSubFingerprint', subkeys),
    ['pgpUserID', userIds],
    ['gpgMailbox', userIds.flatMap((userId) => parseUserIdAddress(userId) ?? [])],
    ['pgpKeyCreateTime', [formatGeneralizedTime(createdAtMs)]],
    ...optionalAttribute(
      'pgpKeyExpireTime',
      expiresAtMs === null ? [] : [formatGeneralizedTime(expiresAtMs)],
    ),
    ...optionalAttribute('pgpKeyType', type === undefined ? [] : [type]),
    ...optionalAttribute('pgpKeySize', bits === null ? [] : [String(bits).padStart(KEY_SIZE_DIGITS, '0')]),
    ['pgpRevoked', [revoked ? '1' : '0']],
    ['pgpDisabled', ['0']],
  ];
}

/** `YYYYMMDDhhmmssZ` */
const formatGeneralizedTime = (atMs: number): string =>
  `${new Date(atMs).toISOString().slice(0, 19).replace(/[-T:]/g, '')}Z`;

/** Whether a key can currently sign and encrypt outgoing mail, and if not, why. */
import { type Config, config, type Key, type Subkey } from 'openpgp';
import { LENIENT_CONFIG, publicKeyName } from './algorithms.ts';
import { parsedKey, validationTime } from './key-cache.ts';

export type Ability =
  | { readonly can: true }
  /** The key expired at `atMs`. */
  | { readonly can: false; readonly why: 'ended'; readonly atMs: number }
  /** `algorithm` is accepted on receipt, but no longer used for sending. */
  | { readonly can: false; readonly why: 'weak'; readonly algorithm: string }
  /** We do not have the private key: it is on a smartcard, or it is an offline primary key. */
  | { readonly can: false; readonly why: 'elsewhere' }
  /** No subkey has this usage, or it was revoked. */
  | { readonly can: false; readonly why: 'none' };

export interface KeyAbilities {
  readonly sign: Ability;
  readonly encrypt: Ability;
}

type Part = Key | Subkey;
/** The part of the key that would be used; rejects when there is none. */
type SelectKey = (date: Date, settings: Config) => Promise<Part>;

/** Throws `malformed` or `too-large`. */
export async function abilitiesOfKey(publicKey: Uint8Array, atMs: number): Promise<KeyAbilities> {
  const key = await parsedKey(publicKey);
  const date = validationTime(atMs);
  const expiryTimes = await pastExpiryTimes(key, date);
  const signing: SelectKey = (at, settings) => key.getSigningKey(undefined, at, undefined, settings);
  const encryption: SelectKey = (at, settings) => key.getEncryptionKey(undefined, at, undefined, settings);
  return {
    sign: await abilityOf(signing, date, expiryTimes),
    encrypt: await abilityOf(encryption, date, expiryTimes),
  };
}

/** For one of our own keys. `secretParts` are the fingerprints whose private keys we have. */
export async function abilitiesOfOwnKey(
  publicKey: Uint8Array,
  secretParts: readonly string[],
  atMs: number,
): Promise<KeyAbilities> {
  const key = await parsedKey(publicKey);
  const { sign, encrypt } = await abilitiesOfKey(publicKey, atMs);
  const date = validationTime(atMs);
  const requireSecret = async (ability: Ability, chosen: () => Promise<Part>): Promise<Ability> => {
    if (!ability.can || secretParts.includes((await chosen()).getFingerprint())) return ability;
    return { can: false, why: 'elsewhere' };
  };
  return {
    sign: await requireSecret(sign, () => key.getSigningKey(undefined, date)),
    encrypt: await requireSecret(encrypt, () => key.getEncryptionKey(undefined, date)),
  };
}

async function abilityOf(choose: SelectKey, date: Date, expiryTimes: readonly number[]): Promise<Ability> {
  const chosen = (at: Date, settings: Config): Promise<Part | null> => choose(at, settings).catch(() => null);
  if (await chosen(date, config)) return { can: true };
  const weak = await chosen(date, LENIENT_CONFIG);
  if (weak) {
    return { can: false, why: 'weak', algorithm: publicKeyName(weak.getAlgorithmInfo()).name };
  }
  for (const end of expiryTimes) {
    if (await chosen(new Date(end - 1000), LENIENT_CONFIG)) return { can: false, why: 'ended', atMs: end };
  }
  return { can: false, why: 'none' };
}

/** The past expiry times of the key and its subkeys, latest first. */
async function pastExpiryTimes(key: Key, date: Date): Promise<number[]> {
  const times = await Promise.all([
    key.getExpirationTime(undefined, LENIENT_CONFIG).catch(() => null),
    ...key.subkeys.map((subkey) => subkey.getExpirationTime(date, LENIENT_CONFIG).catch(() => null)),
  ]);
  const expired = times.flatMap((end) => (end instanceof Date && end <= date ? [end.getTime()] : []));
  return [...new Set(expired)].sort((a, b) => b - a);
}

/**
 * Which new private keys are generated and kept in the hardware security module (HSM). All others are sealed in the
 * log.
 *
 * One stream for all gateways. Stored names call a key's storage its "residence". The policy does not move existing keys.
 */
import { z } from 'zod';
import { defineSetting } from '#domain/kernel/setting.ts';
import type { KeyDetails } from './key-record.ts';

export const HSM_OPENPGP_ALGORITHMS = ['rsa3072', 'rsa4096', 'nistp256', 'nistp384', 'curve25519'] as const;
export type HsmOpenPgpAlgorithm = (typeof HSM_OPENPGP_ALGORITHMS)[number];

/** For each kind of key, whether new ones live in the HSM. */
export interface KeyStoragePolicy {
  readonly authorities: boolean;
  /** Users' signing-only keys. */
  readonly signing: boolean;
  /** Decryption keys of users and domains. If the token is lost, all mail to them becomes unreadable. */
  readonly decryption: boolean;
  /** DKIM keys. While the HSM is unavailable, the domain cannot send any mail, with or without a user's signature. */
  readonly dkim: boolean;
  /** If set, OpenPGP keys are generated in the HSM, with this algorithm. The other fields do not apply to them. */
  readonly openpgp?: HsmOpenPgpAlgorithm;
  /** Keys that are generated in a token, or moved there, are copied to the other gateways' tokens if those are trusted. */
  readonly replicate?: true;
}

const keyStorageSchema: z.ZodType<KeyStoragePolicy> = z.object({
  authorities: z.boolean(),
  signing: z.boolean(),
  decryption: z.boolean(),
  dkim: z.boolean(),
  openpgp: z.enum(HSM_OPENPGP_ALGORITHMS).exactOptional(),
  replicate: z.literal(true).exactOptional(),
});

export const keyStorageSetting = defineSetting({
  name: 'keyStorage',
  stream: 'key-residence',
  event: 'KeyResidenceChosen',
  field: null,
  schema: keyStorageSchema,
  initial: { authorities: false, signing: false, decryption: false, dkim: false },
  versions: {
    newest: 3,
    minVersionFor({ openpgp, replicate }) {
      if (replicate) return 3;
      return openpgp ? 2 : 1;
    },
  },
  admin: { audit: 'row' },
});

export const HSM_KEY_KINDS = ['authorities', 'signing', 'decryption', 'dkim', 'openpgp'] as const;
export type HsmKeyKind = (typeof HSM_KEY_KINDS)[number];

/** A key that both signs and decrypts counts as a decryption key. */
export function hsmKeyKind({
  usage,
  owner,
}: Pick<KeyDetails, 'usage' | 'owner'>): Exclude<HsmKeyKind, 'openpgp'> {
  if (usage === 'authority') return 'authorities';
  if (usage === 'sign') return owner.kind === 'person' ? 'signing' : 'dkim';
  return 'decryption';
}

export const isGeneratedInHsm = (
  policy: KeyStoragePolicy,
  key: Pick<KeyDetails, 'usage' | 'owner'>,
): boolean => policy[hsmKeyKind(key)];

/** Whether the policy requires separate keys for signing and decryption. */
export const requiresSeparateKeys = ({ signing, decryption }: KeyStoragePolicy): boolean =>
  signing !== decryption;

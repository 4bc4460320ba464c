/**
 * Which new private keys are generated and kept in the hardware security module (HSM). All others are sealed in the
 * log.
 *
 * One stream for all gateways. A key's "residence" is where it is stored. Existing keys are not moved.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';
import type { KeyFacts } from './key-record.ts';

export const KEY_RESIDENCE_STREAM = 'key-residence';

/** For each kind of key, whether new ones live in the HSM. */
export interface KeyResidence {
  readonly authorities: boolean;
  /** Users' signing-only keys. */
  readonly signing: boolean;
  /** Decryption keys of users and domains. If the token is lost, all mail to them becomes unreadable. */
  readonly decryption: boolean;
  /** DKIM keys. While the HSM is unavailable, the domain cannot send any mail, with or without a user's signature. */
  readonly dkim: boolean;
}

const ALL_IN_LOG: KeyResidence = { authorities: false, signing: false, decryption: false, dkim: false };

export type ChooseKeyResidence = Timed<{ type: 'ChooseKeyResidence' } & KeyResidence>;

export type KeyResidenceChosen = Timed<{ type: 'KeyResidenceChosen' } & KeyResidence>;

export const keyResidenceDecider: Decider<ChooseKeyResidence, KeyResidenceChosen, KeyResidence> = {
  zero: ALL_IN_LOG,
  decide({ authorities, signing, decryption, dkim, at }, before) {
    const isSame =
      authorities === before.authorities &&
      signing === before.signing &&
      decryption === before.decryption &&
      dkim === before.dkim;
    if (isSame) return accept();
    return accept({ type: 'KeyResidenceChosen', authorities, signing, decryption, dkim, at });
  },
  evolve: (_, { authorities, signing, decryption, dkim }) => ({ authorities, signing, decryption, dkim }),
  schemas: { KeyResidenceChosen: 1 },
};

/** A key that both signs and decrypts counts as a decryption key. */
export function isMadeInHsm(
  policy: KeyResidence,
  { usage, owner }: Pick<KeyFacts, 'usage' | 'owner'>,
): boolean {
  switch (usage) {
    case 'authority':
      return policy.authorities;
    case 'sign':
      return owner.kind === 'person' ? policy.signing : policy.dkim;
    case 'encrypt':
    case 'both':
      return policy.decryption;
  }
}

/** Whether the policy requires separate keys for signing and decryption. */
export const separatesKeys = ({ signing, decryption }: KeyResidence): boolean => signing !== decryption;

/**
 * Which new private keys are made in the hardware security module (HSM), where they stay; all others are sealed in the log.
 *
 * One stream, the same for all gateways. Keys that are there already stay where they are.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';
import type { KeyFacts } from './key-record.ts';

export const KEY_RESIDENCE_STREAM = 'key-residence';

/** For each kind of key, whether new ones live in the HSM. */
export interface KeyResidence {
  readonly authorities: boolean;
  /** Keys of people that sign, and do nothing else. */
  readonly signing: boolean;
  /** Keys of people and domains that open mail: a lost token makes all mail to them unreadable. */
  readonly decryption: boolean;
  /** Keys of DKIM: without the module no mail of the domain leaves, signed by a person or not. */
  readonly dkim: boolean;
}

const ALL_IN_LOG: KeyResidence = { authorities: false, signing: false, decryption: false, dkim: false };

export interface ChooseKeyResidence extends KeyResidence {
  readonly type: 'ChooseKeyResidence';
  readonly at: Instant;
}

export interface KeyResidenceChosen extends KeyResidence {
  readonly type: 'KeyResidenceChosen';
  readonly at: Instant;
}

export const keyResidenceDecider: Decider<ChooseKeyResidence, KeyResidenceChosen, KeyResidence, never> = {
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

/** A key that signs and opens mail counts as one that opens it. */
export function isMadeInHsm(
  residence: KeyResidence,
  { usage, owner }: Pick<KeyFacts, 'usage' | 'owner'>,
): boolean {
  switch (usage) {
    case 'authority':
      return residence.authorities;
    case 'sign':
      return owner.kind === 'person' ? residence.signing : residence.dkim;
    case 'encrypt':
    case 'both':
      return residence.decryption;
  }
}

/** Then nobody can do with one key for both. */
export const separatesKeys = ({ signing, decryption }: KeyResidence): boolean => signing !== decryption;

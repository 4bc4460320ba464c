/** Profiles that an extension has added (node/formats/extensions/extension.ts). */
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';

const byName = new Map<string, readonly AlgorithmIdentifier[]>();

export const addProfile = (name: string, capabilities: readonly AlgorithmIdentifier[]): void =>
  void byName.set(name, capabilities);

export const addedProfile = (name: string): readonly AlgorithmIdentifier[] | null => byName.get(name) ?? null;

export const addedProfileNames = (): readonly string[] => [...byName.keys()];

/** The HSM keys that need no alert, because an operator has accepted that only one gateway has them, or that they are lost. */
import { z } from 'zod';
import { defineSetting } from '#domain/kernel/setting.ts';
import { HSM_KEY_KINDS, type HsmKeyKind } from './key-storage-policy.ts';

/** Both lists of IDs together must fit into one event. */
export const ACCEPTED_KEYS_MAX = 20_000;

export interface AcceptedKeyRisks {
  /** Present and future keys of these kinds may exist on one gateway only, if they cannot be wrapped. */
  readonly kinds: readonly HsmKeyKind[];
  /** These keys may exist on one gateway only. */
  readonly keyIds: readonly string[];
  /** These keys are lost for good. */
  readonly lostKeyIds: readonly string[];
}

const schema: z.ZodType<AcceptedKeyRisks> = z.object({
  kinds: z.array(z.enum(HSM_KEY_KINDS)),
  keyIds: z.array(z.string()),
  lostKeyIds: z.array(z.string()),
});

const toSortedSet = <T extends string>(items: readonly T[]): T[] => [...new Set(items)].sort();

export const acceptedKeyRisksSetting = defineSetting({
  name: 'acceptedKeyRisks',
  stream: 'accepted-key-risks',
  event: 'AcceptedKeyRisksSet',
  field: null,
  schema,
  initial: { kinds: [], keyIds: [], lostKeyIds: [] },
  normalise: ({ kinds, keyIds, lostKeyIds }) => ({
    kinds: toSortedSet(kinds),
    keyIds: toSortedSet(keyIds),
    lostKeyIds: toSortedSet(lostKeyIds),
  }),
  admin: { audit: 'row-if-changed' },
});

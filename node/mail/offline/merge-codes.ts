/** Merges the uses of one-time codes. They are facts, so they are recorded as they are; each side of a partition counted its own. */
import { oneTimeCodeStream } from '#domain/partners/one-time-code.ts';
import type { MergeRule } from './merge-rule.ts';

export const codeMergeRule: MergeRule = {
  accepts: (change) => change.every(({ stream }) => stream.startsWith(oneTimeCodeStream(''))),
  journalShare: () => 1 / 2,
  merge: async (change) => change,
};

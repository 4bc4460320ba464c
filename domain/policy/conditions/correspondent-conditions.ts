/** Conditions on whether a message is addressed as its sender intended (docs/reference/recipient-checks.md). */

import { z } from 'zod';
import { VISIBLE_RECIPIENTS_DEFAULT } from '../questions.ts';
import { booleanCondition, type ConditionDefinition } from './condition-kind.ts';

const visibleRecipientsOver: ConditionDefinition<number> = {
  since: 9,
  schema: z.number().int().min(1).max(10_000),
  test:
    (operand) =>
    ({ visibleExternalCount = 0 }) =>
      visibleExternalCount > operand,
  describeValue: ({ visibleExternalCount = 0 }) => String(visibleExternalCount),
  field: { type: 'count' },
  begin: VISIBLE_RECIPIENTS_DEFAULT,
};

/** Only the external recipients of outgoing mail have the fact `correspondent`. */
export const CORRESPONDENT_CONDITIONS = {
  firstContact: booleanCondition({
    since: 9,
    isTrue: (_mail, { correspondent }) => correspondent?.isKnown === false,
  }),
  lookAlike: booleanCondition({
    since: 9,
    isTrue: (_mail, { correspondent }) => Boolean(correspondent?.lookAlike ?? correspondent?.isUncertain),
  }),
  visibleRecipientsOver,
} as const;

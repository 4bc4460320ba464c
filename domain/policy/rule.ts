/** The schema of a single rule. */
import { z } from 'zod';
import { passSchema } from './actions.ts';
import { conditionSchema } from './condition.ts';

export const ruleSchema = z.strictObject({
  name: z.string().min(1).max(200),
  when: conditionSchema,
  passes: z.array(passSchema).min(1).max(10),
});

export type Rule = z.infer<typeof ruleSchema>;

/** What the page on which a sender confirms a recipient asks a gateway. */

import { z } from 'zod';
import type { SenderQuestion } from '#domain/policy/questions.ts';

export const senderQuestionSchema: z.ZodType<SenderQuestion> = z.union([
  z.object({
    topic: z.literal('address'),
    doubt: z.enum(['look-alike', 'first-contact', 'rule']),
    recipient: z.string(),
    suggestion: z.string().optional(),
  }),
  z.object({ topic: z.literal('list'), count: z.number() }),
]);

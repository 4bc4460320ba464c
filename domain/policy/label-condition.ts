/** The condition about sensitivity labels of Microsoft 365, by their names or GUIDs. */
import { z } from 'zod';
import { type ConditionRow, text } from './condition-row.ts';
import { askedProblems, compileAsked } from './named-lists.ts';

export const label: ConditionRow<string | string[]> = {
  since: 2,
  schema: z.union([text, z.array(text).min(1)]),
  test: (asked, { lists }) => {
    const matches = compileAsked(asked, 'text', lists);
    return ({ labels }) => labels.some(({ guid, name }) => matches(guid) || (name !== '' && matches(name)));
  },
  sees: ({ labels }) => labels.map(({ guid, name }) => (name === '' ? guid : `${name} (${guid})`)).join(', '),
  problems: (asked, { lists }) => askedProblems(asked, 'text', lists),
  field: { type: 'texts' },
  begin: 'Confidential',
};

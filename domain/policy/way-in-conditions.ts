/** Conditions about how a mail came in. */

import { compilePatterns } from '#domain/formats/patterns/pattern.ts';
import { type ConditionRow, text } from './condition-row.ts';

export const listener: ConditionRow<string> = {
  since: 1,
  schema: text,
  test: (asked) => (mail) => mail.listener === asked,
  sees: (mail) => mail.listener,
  field: { type: 'text' },
  begin: 'inside',
};

export const submittedBy: ConditionRow<string> = {
  since: 2,
  schema: text,
  test: (asked) => {
    const matches = compilePatterns(asked, 'text');
    return ({ submittedBy: device }) => device !== undefined && matches(device);
  },
  sees: (mail) => mail.submittedBy ?? '',
  field: { type: 'text' },
  begin: 'scanner',
};

/**
 * Conditions about what SPF, DKIM and DMARC say of a mail from outside. Where nothing was checked none of them holds, and so
 * `not` does: whoever wants to stop a forgery asks for `fail`.
 */
import { type ConditionRow, choice } from './condition-row.ts';
import { type CheckResults, RESULT_WORDS, type ResultWord } from './mail-authentication.ts';

const result = (method: keyof CheckResults): ConditionRow<ResultWord> =>
  choice({
    since: 2,
    options: ['fail', ...RESULT_WORDS.filter((word) => word !== 'fail')],
    test:
      (asked) =>
      ({ authentication }) =>
        authentication?.[method] === asked,
    sees: ({ authentication }) => authentication?.[method] ?? '',
  });

export const ABOUT_AUTHENTICATION = {
  dmarc: result('dmarc'),
  dkim: result('dkim'),
  spf: result('spf'),
} as const;

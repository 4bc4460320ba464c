/** Recognises the rules that ask the sender, which apply after the others wherever they stand. */
import type { Rule } from '#ui/api/types.ts';

export const isQuestionRule = ({ passes }: Rule): boolean =>
  passes.some(({ actions }) => actions.some((action) => action.do === 'askSender'));

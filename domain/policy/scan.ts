/** The options of a rule's `scan` action. Pure. */

import type { Action } from './actions.ts';

export type ScanPolicy = Omit<Extract<Action, { do: 'scan' }>, 'do'>;

export function findScanPolicy(
  passes: readonly { readonly actions: readonly Action[] }[],
): ScanPolicy | null {
  for (const { actions } of passes)
    for (const action of actions)
      if (action.do === 'scan') {
        const { do: _, ...policy } = action;
        return policy;
      }
  return null;
}

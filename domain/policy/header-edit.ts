/** What the actions of a rule change in the header of a copy. Pure. */
import type { Action } from './actions.ts';

export type HeaderEdit =
  | { readonly kind: 'add'; readonly name: string; readonly value: string }
  | { readonly kind: 'delete'; readonly name: string };

/** Every action is named, so that a new one does not compile before somebody has thought of it here. */
export function headerEditOf(action: Action): HeaderEdit[] {
  switch (action.do) {
    case 'addHeader':
      return [{ kind: 'add', name: action.name, value: action.value }];
    case 'deleteHeader':
      return [{ kind: 'delete', name: action.name }];
    case 'sign':
    case 'encrypt':
    case 'decrypt':
    case 'verify':
    case 'attachKeys':
    case 'linkFiles':
    case 'nothing':
    case 'hold':
    case 'delete':
    case 'backToSender':
    case 'forward':
      return []; // See plan.ts.
    case 'acknowledge':
    case 'alert':
    case 'makeKeys':
      return []; // See side-effects.ts.
  }
}

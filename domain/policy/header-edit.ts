/** The header changes that a rule's actions make to a copy. Pure. */
import type { Action } from './actions.ts';

export type HeaderEdit =
  | { readonly kind: 'add'; readonly name: string; readonly value: string }
  | { readonly kind: 'delete'; readonly name: string };

/** Lists every action, so that a new one does not compile until it is handled here. */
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

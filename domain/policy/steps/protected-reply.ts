/**
 * A reply to a message written in one of our web portals is never sent unencrypted, whatever the rules say, since it
 * usually quotes that message. Pure.
 */
import type { Action, Pass } from '../actions.ts';
import type { MailFacts, Method, RecipientFacts } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';

const TERMINAL_ACTIONS: readonly Action['do'][] = ['hold', 'delete', 'backToSender'];

/** Changes a pass only if it could send the reply unencrypted. */
export function protectReply(
  pass: Pass,
  { isVisitorReply, conversation }: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): Pass {
  if (!isVisitorReply && conversation !== 'portal') return pass;
  if (recipient.isOurs || pass.deliverTo !== undefined) return pass;
  const existing = pass.actions.find((action) => action.do === 'encrypt');
  const isSafe = existing
    ? existing.otherwise !== 'clear'
    : pass.actions.some((action) => TERMINAL_ACTIONS.includes(action.do));
  if (isSafe) return pass;
  const { methods = ['smime', 'openpgp'] as const, headers = 'copied' } = existing ?? {};
  const encrypt: Action = {
    ...existing,
    do: 'encrypt',
    methods: [...methods],
    headers,
    otherwise: 'back-to-sender',
  };
  if (methods.every((method) => method !== 'pdf' && method !== 'webmail')) {
    if (isVisitorReply) {
      // The visitor has no password, and the sender may have no phone number to pass one on.
      encrypt.methods.push('webmail');
      encrypt.signIn = ['email'];
    } else encrypt.methods.push(...passwordMethods(recipient));
  }
  reasons.push(reason(isVisitorReply ? 'step.visitorReply' : 'step.portalReply'));
  const otherActions = pass.actions.filter((action) => action !== existing && action.do !== 'nothing');
  return { ...pass, actions: [...otherActions, encrypt] };
}

/** Prefers the method that the recipient already uses. */
const passwordMethods = ({ hasWebmailAccount }: RecipientFacts): Method[] =>
  hasWebmailAccount ? ['webmail', 'pdf'] : ['pdf', 'webmail'];

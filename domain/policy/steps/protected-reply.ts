/**
 * Adds encryption to a pass that could send a message with less than its minimum protection (planning/floor.ts). This
 * concerns a reply to a message written in one of our web portals, which usually quotes it, and a message that repeats a
 * hidden subject. Pure.
 */
import type { Pass } from '../actions.ts';
import type { MailFacts, Method, RecipientFacts } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import { type CompiledRuleSet, testsConversation } from '../rules/compile.ts';
import { type ActionByName, isTerminalPass, recipientAction } from '../rules/rule-actions.ts';
import { usesSignIn } from '../rules/stricter-actions.ts';

type Encrypt = ActionByName<'encrypt'>;

const WITH_KEYS_ONLY: Encrypt = {
  do: 'encrypt',
  methods: ['smime', 'openpgp'],
  otherwise: 'back-to-sender',
  headers: 'copied',
};

/**
 * `forHiddenSubject` is the result of `subjectHidingAction` if the rules alone would reveal the subject. `reasons` collects the
 * explanation of the decision.
 */
export function protectReply(
  pass: Pass,
  { isVisitorReply, conversation }: MailFacts,
  recipient: RecipientFacts,
  forHiddenSubject: Encrypt | undefined,
  reasons: Reason[],
): Pass {
  const isPortalReply = isVisitorReply || conversation === 'portal';
  if (!isPortalReply && !forHiddenSubject) return pass;
  if (recipient.isOurs || pass.deliverTo !== undefined) return pass;
  const existing = pass.actions.find((action) => action.do === 'encrypt');
  if (existing ? existing.otherwise !== 'clear' : isTerminalPass(pass)) return pass;
  const otherActions = pass.actions.filter((action) => action !== existing && action.do !== 'nothing');
  if (forHiddenSubject && !isPortalReply) {
    reasons.push(reason('step.repeatsHiddenSubject'));
    return { ...pass, actions: [...otherActions, forHiddenSubject] };
  }
  reasons.push(reason(isVisitorReply ? 'step.visitorReply' : 'step.portalReply'));
  const encrypt = withPortalMethods(existing ?? WITH_KEYS_ONLY, isVisitorReply === true, recipient);
  return { ...pass, actions: [...otherActions, { ...encrypt, otherwise: 'back-to-sender' }] };
}

function withPortalMethods(
  action: Encrypt,
  isVisitor: boolean,
  { hasWebmailAccount }: RecipientFacts,
): Encrypt {
  const { methods } = action;
  if (usesSignIn(methods)) return action;
  // The visitor has no password, and the sender may have no phone number to pass one on.
  if (isVisitor) return { ...action, methods: [...methods, 'webmail'], signIn: ['email'] };
  // The method that the recipient already uses comes first.
  const passwordMethods: Method[] = hasWebmailAccount ? ['webmail', 'pdf'] : ['pdf', 'webmail'];
  return { ...action, methods: [...methods, ...passwordMethods] };
}

/**
 * An `encrypt` action that hides the subject. It is copied from the rule for protected conversations, or else from a rule that
 * hides subjects, preferably one that tests a keyword or content. Without such a rule, only S/MIME and OpenPGP are used.
 */
export function subjectHidingAction({ rules }: CompiledRuleSet): Encrypt {
  const mandatory = rules.flatMap(({ rule, isConfidential }) => {
    const action = recipientAction(rule, 'encrypt');
    return action && action.otherwise !== 'clear' ? [{ rule, action, isConfidential }] : [];
  });
  const hiding = mandatory.filter(({ action }) => action.headers === 'hidden');
  const model =
    mandatory.find(({ rule }) => testsConversation(rule)) ??
    hiding.find(({ isConfidential }) => isConfidential !== null) ??
    hiding[0];
  return { ...(model?.action ?? WITH_KEYS_ONLY), headers: 'hidden' };
}

/**
 * The option `stripAutomaticMessages`. A bounce or read receipt works only as an unwrapped report, and an out-of-office
 * reply is not worth a webmail sign-in. Where a rule would encrypt one, the gateway sends it without the sensitive content
 * (domain/mail/stripped-message.ts). Pure.
 */
import type { Action, Pass } from '../actions.ts';
import { isSignMethod, type MailFacts, type RecipientFacts } from '../facts.ts';
import { OVERRIDES } from '../overrides.ts';
import { type Reason, reason } from '../reasons.ts';
import type { CompiledRuleSet } from '../rules/compile.ts';
import { type ActionByName, isRecipientPass } from '../rules/rule-actions.ts';
import { usesSignIn } from '../rules/stricter-actions.ts';
import { chooseTls } from './verified-tls.ts';

/** `quotes` keeps the subject and the text of an absence notice. `all` keeps no text of the message. */
export type Stripping = 'quotes' | 'all';

interface Context {
  readonly ruleSet: CompiledRuleSet;
  readonly mail: MailFacts;
  readonly recipient: RecipientFacts;
  /** The rule encrypts because of a keyword, a label or content. */
  readonly isConfidential: boolean;
  readonly overrides: readonly string[];
}

interface Handling {
  readonly pass: Pass;
  readonly stripping?: Stripping;
}

/** Whether an operator can release the message without its content if the recipient has no key. */
export const isReleasableBounce = (pass: Pass, mail: MailFacts, recipient: RecipientFacts): boolean =>
  mail.isBounce &&
  mail.automatic !== undefined &&
  !recipient.isOurs &&
  !recipient.exactProfile &&
  isRecipientPass(pass);

/** `reasons` collects the explanation of the decision. */
export function handleAutomaticMessage(pass: Pass, context: Context, reasons: Reason[]): Handling {
  const { ruleSet, mail, recipient, overrides } = context;
  const encrypt = pass.actions.find((action) => action.do === 'encrypt');
  const strip = (stripping: Stripping): Handling => {
    reasons.push(reason(`step.stripped.${stripping}`));
    return { pass: withoutActions(pass, ['sign', 'encrypt', 'linkFiles', 'attachKeys']), stripping };
  };
  const isReleased = overrides.includes(OVERRIDES.bounce) && isReleasableBounce(pass, mail, recipient);
  if (encrypt && isReleased && directMethods(pass, encrypt, recipient).length === 0) return strip('all');

  const kind = mail.automatic;
  if (!ruleSet.source.stripAutomaticMessages || kind === undefined || kind === 'unrecognised')
    return { pass };
  if (recipient.isOurs || recipient.exactProfile || !isRecipientPass(pass)) return { pass };
  if (kind !== 'absence' && kind !== 'reply') {
    if (!encrypt) return { pass: withoutActions(pass, ['sign']) };
    // The rule for bounces comes before those for content, so nothing has searched the subject.
    const isUnsearched = kind === 'bounce' && ruleSet.testsContent;
    return strip(kind === 'report' || isUnsearched || mayBeProtected(encrypt, context) ? 'all' : 'quotes');
  }
  if (!encrypt || (encrypt.otherwise === 'clear' && !usesSignIn(encrypt.methods))) return { pass };
  const methods = directMethods(pass, encrypt, recipient);
  // Any mail client can send the header fields of an absence notice from its own address.
  const mayKeepText = kind === 'absence' && mail.sender === null;
  if (methods.length === 0) return strip(mayKeepText && !mayBeProtected(encrypt, context) ? 'quotes' : 'all');
  const actions = pass.actions.map((action) => (action === encrypt ? { ...encrypt, methods } : action));
  return { pass: { ...pass, actions } };
}

/** The listed methods that can deliver the message itself. Calling this makes the decision depend on the recipient's keys. */
const directMethods = (pass: Pass, { methods }: ActionByName<'encrypt'>, recipient: RecipientFacts) =>
  methods.filter((method) =>
    method === 'tls'
      ? 'level' in chooseTls(pass, recipient)
      : isSignMethod(method) && recipient.possible[method],
  );

const withoutActions = (pass: Pass, names: readonly Action['do'][]): Pass => ({
  ...pass,
  actions: pass.actions.filter((action) => !names.includes(action.do)),
});

/**
 * Whether the subject or text may be confidential. With `conversationExceptions` it always may, because a decrypted message
 * may have left no mark by which to recognise its reply.
 */
function mayBeProtected(encrypt: ActionByName<'encrypt'>, context: Context): boolean {
  const { ruleSet, mail, recipient, isConfidential } = context;
  return (
    isConfidential ||
    encrypt.methods.includes('tls') ||
    mail.conversation !== undefined ||
    mail.isVisitorReply === true ||
    mail.repeatsHiddenSubject === true ||
    mail.commands.size > 0 ||
    [encrypt.headers, recipient.form?.headers].includes('hidden') ||
    (ruleSet.source.conversationExceptions ?? []).length > 0
  );
}

/**
 * Decides for one recipient: which rule, which copies leave, how each is protected, or why none does. Pure.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import { type Action, isMoved, type Pass } from './actions.ts';
import { type CompiledRuleSet, chooseRule } from './compile.ts';
import { commandsIn } from './condition.ts';
import { CLIENT_KEY_MISSING, chooseEncryption, type EncryptionChoice } from './encryption.ts';
import { directionOf, type MailFacts, type Method, type RecipientFacts, type SignMethod } from './facts.ts';
import { type Forwarding, forwardingsOf } from './forward.ts';
import { type HeaderEdit, headerEditOf } from './header-edit.ts';
import { chooseFiles } from './large-files.ts';
import { forMeeting } from './meeting-requests.ts';
import { methodName, type Reason, reason } from './reasons.ts';
import type { Rule } from './rule.ts';
import { type SideEffects, sideEffectsOf } from './side-effects.ts';
import { isTypoCommand } from './subject-commands.ts';

/** `if-possible`: rather without than late. */
export type TimeStampDemand = 'if-possible' | 'required';

/** With the keys of the author's mail domain; `domain-if-needed`: where the author has none. */
export type DomainSigns = 'domain' | 'domain-if-needed';

export interface Protection {
  /** Of a PDF: what the mail that carries it is signed with. */
  readonly sign: SignMethod | null;
  readonly signForm: 'clear' | 'opaque';
  /** The signature gets a time stamp; absent: none. */
  readonly timeStamp?: TimeStampDemand;
  /** Absent: it is the author's. */
  readonly signAs?: DomainSigns;
  readonly encrypt: Method | null;
  /** Methods that the rule would rather take, were they possible; absent: none. */
  readonly preferred?: readonly Method[];
  /** RFC 9788: `hidden` = the subject is replaced outside the encryption. */
  readonly headers: 'copied' | 'hidden';
  /** Encrypted to what the recipient's own mail program opens; absent: to whatever is known of the recipient. */
  readonly toClient?: true;
}

/** One copy of the mail, the end of one pass. */
export interface Copy {
  readonly deliverTo: string;
  /** The absent colleague in whose place `deliverTo` reads it. */
  readonly deputyFor?: string;
  /** Whose keys it is protected for; absent: those of the recipient, also where it is delivered elsewhere. */
  readonly protectFor?: string;
  /** Leaves exactly as it came. */
  readonly untouched: boolean;
  /** Opened where it could be opened for this recipient. */
  readonly decrypt: boolean;
  readonly verify: {
    readonly tagSubject: boolean | 'problems';
    /** Where the report stands in the text; absent: nowhere. */
    readonly inBody?: 'top' | 'bottom';
  } | null;
  readonly protection: Protection;
  readonly headerEdits: readonly HeaderEdit[];
  /** Its files travel by webmail, with a link in their place. */
  readonly linksFiles?: true;
  /** Kinds of the author's keys that are attached; absent: none. */
  readonly keys?: readonly SignMethod[];
}

export interface RecipientPlan {
  readonly recipient: string;
  /** Name of the rule that decided; null when none did. */
  readonly rule: string | null;
  readonly copies: readonly Copy[];
  readonly end:
    | { readonly kind: 'delivered' }
    | { readonly kind: 'deleted' }
    | {
        readonly kind: 'hold';
        readonly reason: string;
        /** It can go on when one of these becomes possible for the recipient. */
        readonly waitsFor?: readonly Method[];
        /** By the action `hold` of the rule: an operator may let the mail pass it. */
        readonly byRule?: true;
      }
    | { readonly kind: 'back-to-sender'; readonly failure: FailureName; readonly text: string };
  /** Kinds of the author's keys that go to this recipient in a mail of their own; absent: none. */
  readonly keysApart?: readonly SignMethod[];
  /** Absent: nothing but the copies. */
  readonly asks?: SideEffects;
  /** A directory has not said what a rule asks about a person (plan-uncertain.ts): at first the mail waits for it. */
  readonly inDoubt?: { readonly waitMs: number; readonly why: string };
  /** The plan depends on a lookup that failed (plan-failed-lookup.ts), and applies only after a wait: the reason. */
  readonly awaitsLookup?: Reason;
  /** The rules were asked as if the subject gave no commands (plan-commands.ts). */
  readonly ignoresCommands?: true;
  /** The steps of the decision, in order, for the trace. */
  readonly reasons: readonly Reason[];
}

export const UNPROTECTED: Protection = { sign: null, signForm: 'clear', encrypt: null, headers: 'copied' };

/** `others`: facts about those whom the rules name (referenced-addresses.ts). */
export function planRecipient(
  book: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[] = [],
  others: ReadonlyMap<string, RecipientFacts> = new Map(),
): RecipientPlan {
  const reasons: Reason[] = [];
  let asks: SideEffects | null = null;
  const direction = directionOf(mail.zone, recipient.isOurs);
  reasons.push(reason(`step.direction.${direction}`));
  const plan = (rule: string | null, copies: Copy[], end: RecipientPlan['end']): RecipientPlan => ({
    recipient: recipient.address,
    rule,
    copies,
    end,
    ...(asks && { asks }),
    reasons,
  });
  if (direction === 'relay') {
    reasons.push(reason('step.relayDenied'));
    return plan(null, [], { kind: 'hold', reason: 'relay from outside' });
  }
  for (const rule of past) reasons.push(reason('step.released', { rule }));
  const chosen = chooseRule(book, mail, recipient, past);
  if (!chosen) {
    reasons.push(reason('step.noRule'));
    // Who let it pass wanted it to leave, and nothing says how: not in clear, and not back to its sender.
    if (past.length > 0) return plan(null, [], { kind: 'hold', reason: 'no other rule matches' });
    return plan(null, [], bounceOrHold(mail, 'no-rule-matches', ''));
  }
  const name = chosen.rule.name;
  reasons.push(reason('step.rule', { rule: name }));
  if (recipient.keySearch) reasons.push(reason('step.keyLookup', { results: recipient.keySearch }));
  asks = sideEffectsOf(chosen.rule, mail, recipient, reasons);
  const copies: Copy[] = [];
  for (const written of chosen.rule.passes) {
    const pass = forMeeting(written, mail, book.book.meetingRequests, reasons);
    if (!isMoved(pass)) {
      const done = performPass(pass, mail, recipient, reasons);
      if ('copy' in done) copies.push(done.copy);
      else if (done.end.kind === 'hold') return plan(name, [], done.end);
      else return plan(name, copies, explained(done.end, chosen.rule, book, mail));
    }
    for (const forwarding of forwardingsOf(pass, mail, recipient, others)) {
      // A rule for many may name one of them: nobody gets a mail twice.
      if (!isMoved(pass) && addressKey(forwarding.address) === addressKey(recipient.address)) continue;
      const done = performForwarding(forwarding, reasons);
      // Nothing has left yet, and nothing is left out: it waits as a whole.
      if (!('copy' in done)) return plan(name, [], done.end);
      copies.push(done.copy);
    }
  }
  return plan(name, copies, { kind: 'delivered' });
}

/** A bounce by a rule about mistyped commands says so, in the sender's language. */
function explained(
  end: RecipientPlan['end'],
  { when }: Rule,
  { book }: CompiledRuleSet,
  mail: MailFacts,
): RecipientPlan['end'] {
  if (end.kind !== 'back-to-sender' || end.failure !== 'no-rule-matches') return end;
  const isTypo = (name: string): boolean =>
    mail.commands.has(name) && isTypoCommand(book.commands[name] ?? []);
  return commandsIn(when).some(isTypo) ? { ...end, failure: 'mistyped-command' } : end;
}

function performForwarding(forwarding: Forwarding, reasons: Reason[]): PassEnd {
  const { address, pass, mail, recipient } = forwarding;
  reasons.push(reason('step.forwarded', { address }));
  const done = performPass(pass, mail, recipient, reasons);
  if ('copy' in done) {
    const { decrypt, protection } = done.copy;
    const mayBeOpen = recipient.isOurs || protection.encrypt !== null;
    const copy = { ...done.copy, deliverTo: address, protectFor: address, decrypt: decrypt && mayBeOpen };
    return { copy };
  }
  return { end: { kind: 'hold', reason: `cannot be forwarded to ${address} as the rule says` } };
}

/** A mail without a sender and an author cannot go back: it waits for a person instead of being lost. */
export function bounceOrHold(mail: MailFacts, failure: FailureName, text: string): RecipientPlan['end'] {
  if (mail.sender === null && mail.author === null)
    return { kind: 'hold', reason: `${failure}, and there is no sender to return it to` };
  return { kind: 'back-to-sender', failure, text };
}

type PassEnd = { copy: Copy } | { end: RecipientPlan['end'] };

function performPass(pass: Pass, mail: MailFacts, recipient: RecipientFacts, reasons: Reason[]): PassEnd {
  const find = <W extends Action['do']>(word: W): Extract<Action, { do: W }> | undefined =>
    pass.actions.find((a): a is Extract<Action, { do: W }> => a.do === word);
  const hold = find('hold');
  if (hold) return { end: { kind: 'hold', reason: hold.reason ?? 'held by rule', byRule: true } };
  if (find('delete')) return { end: { kind: 'deleted' } };
  const back = find('backToSender');
  if (back) return { end: bounceOrHold(mail, 'no-rule-matches', back.text ?? '') };
  const deliverTo = pass.deliverTo ?? recipient.address;
  const headerEdits = pass.actions.flatMap(headerEditOf);
  if (find('nothing')) {
    reasons.push(reason('step.unchanged'));
    const none = { untouched: true, decrypt: false, verify: null, protection: UNPROTECTED, headerEdits };
    return { copy: { deliverTo, ...none } };
  }
  const encryption = chooseEncryption(pass, mail, recipient, reasons);
  if ('impossible' in encryption) return { end: withoutKey(encryption, mail) };
  const files = chooseFiles(find('linkFiles'), encryption.method, mail, recipient, deliverTo, reasons);
  if ('impossible' in files) return { end: withoutMailbox(files.impossible, mail) };
  const signature = chooseSignature(find('sign'), encryption.method, mail, reasons);
  if ('end' in signature) return signature;
  const { form } = recipient;
  if (form?.signForm && signature.method) reasons.push(reason(`step.profileSignature.${form.signForm}`));
  if (form?.headers && encryption.method) reasons.push(reason('step.profileHidesSubject'));
  const verify = find('verify');
  const attachKeys = find('attachKeys');
  if (mail.isCalendar && (encryption.method ?? signature.method) !== null)
    reasons.push(reason('step.meetingWarning'));
  return {
    copy: {
      deliverTo,
      untouched: false,
      decrypt: find('decrypt') !== undefined,
      verify: verify
        ? { tagSubject: verify.tagSubject, ...(verify.inBody && { inBody: verify.inBody }) }
        : null,
      protection: {
        sign: signature.method,
        signForm: form?.signForm ?? find('sign')?.form ?? 'clear',
        ...(signature.timeStamp && { timeStamp: signature.timeStamp }),
        ...(signature.signAs && { signAs: signature.signAs }),
        encrypt: encryption.method,
        ...(encryption.preferred && { preferred: encryption.preferred }),
        headers: form?.headers ?? find('encrypt')?.headers ?? 'copied',
        ...(encryption.toClient && { toClient: true }),
      },
      headerEdits,
      ...(files.areSeparate && { linksFiles: true }),
      ...(attachKeys && { keys: attachKeys.kinds }),
    },
  };
}

function withoutMailbox(otherwise: 'back-to-sender' | 'hold', mail: MailFacts): RecipientPlan['end'] {
  if (otherwise === 'back-to-sender') return bounceOrHold(mail, 'message-too-large', '');
  return { kind: 'hold', reason: 'its files are too large, and cannot go by webmail' };
}

type SignatureChoice = { method: SignMethod | null } & Pick<Protection, 'timeStamp' | 'signAs'>;

function withoutKey(
  { impossible, waitsFor, toClient }: Extract<EncryptionChoice, { impossible: unknown }>,
  mail: MailFacts,
): RecipientPlan['end'] {
  const missing = 'recipient-key-missing';
  const end = bounceOrHold(mail, missing, '');
  if (impossible === 'back-to-sender' && end.kind !== 'hold') return end;
  const held = impossible === 'back-to-sender' && end.kind === 'hold' ? end.reason : missing;
  return { kind: 'hold', reason: toClient ? held.replace(missing, CLIENT_KEY_MISSING) : held, waitsFor };
}

const notSigned = (cause: Reason): Reason => reason('step.notSigned', { cause });

function chooseSignature(
  action: Extract<Action, { do: 'sign' }> | undefined,
  encryption: Method | null,
  mail: MailFacts,
  reasons: Reason[],
): SignatureChoice | { end: RecipientPlan['end'] } {
  if (!action) return { method: null };
  if (encryption === 'webmail') {
    reasons.push(notSigned(reason('cause.webmailShowsSender')));
    return { method: null };
  }
  // A PDF shows the text and does not hold the sender's signature.
  if (mail.isSigned && encryption !== 'pdf') {
    reasons.push(reason('step.alreadySigned'));
    return { method: null };
  }
  // Clients recognise OpenPGP only as the outermost layer, and a signature around ciphertext proves nothing about the text.
  if (mail.isOpenPgpMessage && encryption === null) {
    reasons.push(notSigned(reason('cause.openPgpEncrypted')));
    return { method: null };
  }
  // Inside is proven by the connection, and a signature is given to our own addresses only.
  if (mail.zone !== 'inside' && mail.sender !== null) {
    reasons.push(notSigned(reason('cause.notFromInside')));
    return { end: bounceOrHold(mail, 'sender-not-ours', '') };
  }
  // A mail that one of ours only passes on goes on as its writer's.
  if (mail.author === null) {
    reasons.push(notSigned(mail.whyNotOurs));
    return { method: null };
  }
  const encrypts = encryption === 'pdf' ? null : encryption;
  const method = encrypts ?? action.method ?? 'smime';
  const code = encryption === 'pdf' ? 'step.coverSigned' : 'step.signed';
  reasons.push(reason(code, { method: methodName(method), signer: signerNames(mail.author, action.as) }));
  const chosen = { method, ...(action.as && { signAs: action.as }) };
  if (action.timeStamp === undefined) return chosen;
  if (method === 'openpgp') {
    reasons.push(reason('step.timestampUnsupported'));
    return chosen;
  }
  reasons.push(reason(`step.timestamp.${action.timeStamp}`));
  return { ...chosen, timeStamp: action.timeStamp };
}

/** Whether the author has keys is seen when they are needed. */
function signerNames(author: string, signAs: DomainSigns | undefined): string {
  const domain = author.slice(author.lastIndexOf('@') + 1);
  if (signAs === undefined) return author;
  return signAs === 'domain' ? domain : `${author} / ${domain}`;
}

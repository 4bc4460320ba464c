/**
 * Plans the handling for one recipient: which rule applies, which copies are sent and how each is protected, or why
 * none is sent. Pure.
 */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import { type Action, type HeaderEdit, isRedirected, type Pass, toHeaderEdits } from '../actions.ts';
import { isTypoCommand } from '../commands/subject-commands.ts';
import { referencedCommands } from '../conditions/condition.ts';
import type { RuleFinding } from '../content-facts.ts';
import {
  getDirection,
  type MailFacts,
  type Method,
  type RecipientFacts,
  type SignMethod,
  type SmsUnavailableReason,
  USER_UNKNOWN,
  type VerifiedTlsLevel,
} from '../facts.ts';
import { getOverrideKind, OVERRIDES } from '../overrides.ts';
import { methodName, type Reason, reason } from '../reasons.ts';
import { type CompiledRuleSet, chooseRule } from '../rules/compile.ts';
import { applyMeetingSetting } from '../rules/meeting-requests.ts';
import type { Rule } from '../rules/rule.ts';
import type { SignInMethod } from '../sign-in-methods.ts';
import { handleAutomaticMessage, isReleasableBounce, type Stripping } from '../steps/automatic-messages.ts';
import {
  CLIENT_KEY_MISSING,
  chooseEncryption,
  type EncryptionChoice,
  SMS_FAILURES,
} from '../steps/encryption.ts';
import { type Forwarding, planForwardings } from '../steps/forward.ts';
import { type AttachmentChoice, chooseAttachmentHandling } from '../steps/large-files.ts';
import { protectReply } from '../steps/protected-reply.ts';
import { chooseRoute } from '../steps/route.ts';
import { collectSideEffects, type SideEffects } from '../steps/side-effects.ts';

/** `if-possible`: send without a timestamp rather than delay the message. */
export type TimeStampRequirement = 'if-possible' | 'required';

/** Sign with the keys of the author's domain: always, or with `domain-if-needed` only if the author has none. */
export type DomainSigningMode = 'domain' | 'domain-if-needed';

export interface Protection {
  /** For a PDF, the method that signs the cover message. */
  readonly sign: SignMethod | null;
  readonly signForm: 'clear' | 'opaque';
  /** A webmail message is not signed itself; this method signs the email that announces it. */
  readonly signsNotification?: SignMethod;
  /** The From address, if its keys sign instead of the author's. */
  readonly signer?: string;
  /** The rule always signs, but the author may not sign as From. The author is notified. */
  readonly lacksSignature?: true;
  /** Whether the signature is timestamped. Default: no. */
  readonly timeStamp?: TimeStampRequirement;
  /** Default: the author's own keys. */
  readonly signAs?: DomainSigningMode;
  readonly encrypt: Method | null;
  /** For `tls`: how the next server must be authenticated. */
  readonly tlsLevel?: VerifiedTlsLevel;
  /** Methods that the rule prefers but that are not currently possible. */
  readonly preferred?: readonly Method[];
  /** `hidden` replaces the subject outside the encryption (RFC 9788). */
  readonly headers: 'copied' | 'hidden';
  /** Encrypt to a key held by the recipient's mail client. Default: any known key of the recipient. */
  readonly toClient?: true;
  /** For webmail and PDF, how the recipient may sign in, strongest first. Default: with a password. */
  readonly signIn?: readonly SignInMethod[];
  /** An automatic message is not encrypted, but rebuilt without the sensitive content. */
  readonly stripping?: Stripping;
}

/** One copy of the message, produced by one pass (one of a rule's lists of actions). */
export interface Copy {
  readonly deliverTo: string;
  /** The absent user for whom `deliverTo` is a delegate. */
  readonly deputyFor?: string;
  /** The address whose keys protect the copy. Default: the recipient, even if the copy is delivered elsewhere. */
  readonly protectFor?: string;
  /** The copy is delivered exactly as it was received. */
  readonly untouched: boolean;
  /** The recipient is itself the archive that the pass delivers to, so even the subject stays as it is. */
  readonly isJournal?: true;
  /** Decrypt whatever can be decrypted for this recipient. */
  readonly decrypt: boolean;
  readonly verify: {
    readonly tagSubject: boolean | 'problems';
    /** Where the report is inserted into the body, if at all. */
    readonly inBody?: 'top' | 'bottom';
    /** Clear signatures are removed after verification. */
    readonly removeSignature?: true;
  } | null;
  readonly protection: Protection;
  readonly headerEdits: readonly HeaderEdit[];
  /** The attachments are moved to webmail and replaced with a link. */
  readonly linksFiles?: true;
  /** For a webmail message. Default: the retention period. */
  readonly expiresAfterDays?: number;
  /** How the recipient may sign in for the linked files. Default: with a password. */
  readonly filesSignIn?: readonly SignInMethod[];
  /** The kinds of the author's keys to attach. */
  readonly keys?: readonly SignMethod[];
  /** The name of the route that replaces the mailer table's choice. */
  readonly route?: string;
}

export interface RecipientPlan {
  readonly recipient: string;
  /** The name of the rule that applied, or null if none did. */
  readonly rule: string | null;
  /** Set if several rules were combined, because no rule in the rule set then has these passes. */
  readonly passes?: readonly Pass[];
  readonly copies: readonly Copy[];
  /** The final disposition of the message. `hold` is quarantine, and `back-to-sender` a bounce. */
  readonly end:
    | { readonly kind: 'delivered' }
    | { readonly kind: 'deleted' }
    | {
        readonly kind: 'hold';
        readonly reason: string;
        /** The message is released when one of these methods becomes possible for the recipient. */
        readonly waitsFor?: readonly Method[];
        /** Quarantined by the rule's `hold` action. An operator may release the message past that rule. */
        readonly byRule?: true;
        /** The finding that an operator overrides by releasing the message, instead of the rule. */
        readonly override?: string;
      }
    | { readonly kind: 'back-to-sender'; readonly failure: FailureName; readonly text: string };
  /** The kinds of the author's keys to send to this recipient in a separate message. */
  readonly keysApart?: readonly SignMethod[];
  /** The notifications and key generation that the rule requests. Absent if there are none. */
  readonly asks?: SideEffects;
  /** The sender gets a proof of delivery for the recipient's own copy. */
  readonly proof?: { readonly timeStamp?: TimeStampRequirement };
  /** A rule needs missing directory data (plan-uncertain.ts), so the message waits. `why` is the reason. */
  readonly inDoubt?: { readonly waitMs: number; readonly why: string };
  /** Set to the reason if the plan depends on a failed lookup (plan-failed-lookup.ts). The plan then applies only after a wait. */
  readonly awaitsLookup?: Reason;
  /** The rules were evaluated as if the subject contained no commands (plan-commands.ts). */
  readonly ignoresCommands?: true;
  /** The rules were evaluated with the command `secure` added (plan-encryption-demand.ts). */
  readonly addsSecureCommand?: true;
  /** The content findings of the rules up to this one. */
  readonly content?: {
    readonly findings: readonly RuleFinding[];
    /** The outcome or the method would otherwise be different. */
    readonly isDecisive: boolean;
    /** It is decisive, and the rule set has notices on. */
    readonly notifiesSender?: boolean;
  };
  /** The steps of the decision, in order, for the trace. */
  readonly reasons: readonly Reason[];
}

/** The encryption of the message itself. `tls` protects only the connection. */
export const contentEncryption = (method: Method | null): Exclude<Method, 'tls'> | null =>
  method === 'tls' ? null : method;

export const UNPROTECTED: Protection = { sign: null, signForm: 'clear', encrypt: null, headers: 'copied' };

/** `factsByAddress` covers the other addresses that the rules refer to (referenced-addresses.ts). */
export function planRecipient(
  ruleSet: CompiledRuleSet,
  mail: MailFacts,
  recipient: RecipientFacts,
  overriddenRules: readonly string[] = [],
  factsByAddress: ReadonlyMap<string, RecipientFacts> = new Map(),
): RecipientPlan {
  const reasons: Reason[] = [];
  let sideEffects: SideEffects | null = null;
  let passes: readonly Pass[] | undefined;
  const direction = getDirection(mail.zone, recipient.isOurs);
  reasons.push(reason(`step.direction.${direction}`));
  const buildPlan = (rule: string | null, copies: Copy[], end: RecipientPlan['end']): RecipientPlan => ({
    recipient: recipient.address,
    rule,
    ...(passes && { passes }),
    copies,
    end,
    ...(sideEffects && { asks: sideEffects }),
    reasons,
  });
  if (direction === 'relay') {
    reasons.push(reason('step.relayDenied'));
    return buildPlan(null, [], { kind: 'hold', reason: 'relay from outside' });
  }
  for (const rule of overriddenRules) {
    const kind = getOverrideKind(rule);
    reasons.push(kind ? reason(`step.releasedDespite.${kind}`) : reason('step.released', { rule }));
  }
  const chosen = chooseRule(ruleSet, mail, recipient, overriddenRules);
  if (!chosen) {
    reasons.push(reason('step.noRule'));
    // The operator wanted the message delivered, but no rule says how. It is neither sent unencrypted nor bounced.
    if (overriddenRules.length > 0)
      return buildPlan(null, [], { kind: 'hold', reason: 'no other rule matches' });
    return buildPlan(null, [], bounceOrQuarantine(mail, 'no-rule-matches', ''));
  }
  const name = chosen.rule.name;
  if (chosen.combinedRules) passes = chosen.rule.passes;
  reasons.push(reason('step.rule', { rule: name }));
  if (recipient.keySearch) reasons.push(reason('step.keyLookup', { results: recipient.keySearch }));
  sideEffects = collectSideEffects(chosen.rule, mail, recipient, reasons);
  const copies: Copy[] = [];
  for (const configured of chosen.rule.passes) {
    const byRule = applyMeetingSetting(
      configured,
      mail,
      ruleSet.source.meetingRequests,
      ruleSet.testsConversation,
      reasons,
    );
    const pass = protectReply(byRule, mail, recipient, reasons);
    if (!isRedirected(pass)) {
      const isConfidential = chosen.isConfidential !== null || chosen.combinedRules !== undefined;
      const context = { ruleSet, mail, recipient, isConfidential, overriddenRules };
      const { pass: effectivePass, stripping } = handleAutomaticMessage(pass, context, reasons);
      const result = performPass(effectivePass, mail, recipient, reasons);
      if ('copy' in result) copies.push(withStripping(result.copy, stripping));
      else if (result.end.kind === 'hold') {
        const isReleasable = result.end.waitsFor !== undefined && isReleasableBounce(pass, mail, recipient);
        return buildPlan(name, [], { ...result.end, ...(isReleasable && { override: OVERRIDES.bounce }) });
      } else return buildPlan(name, copies, withTypoFailure(result.end, chosen.rule, ruleSet, mail));
    }
    for (const forwarding of planForwardings(pass, mail, recipient, factsByAddress)) {
      // A rule for many recipients may forward to one of them, who must not get the message twice.
      if (!isRedirected(pass) && addressKey(forwarding.address) === addressKey(recipient.address)) continue;
      const result = performForwarding(forwarding, reasons);
      // Nothing has been sent yet and no copy may be dropped, so the whole message is quarantined.
      if (!('copy' in result)) return buildPlan(name, [], result.end);
      copies.push(result.copy);
    }
  }
  return buildPlan(name, copies, { kind: 'delivered' });
}

const withStripping = (copy: Copy, stripping: Stripping | undefined): Copy =>
  stripping ? { ...copy, protection: { ...copy.protection, stripping } } : copy;

/** Marks a bounce by a rule for mistyped commands, so that the notice explains it in the sender's language. */
function withTypoFailure(
  end: RecipientPlan['end'],
  { when }: Rule,
  { source: ruleSet }: CompiledRuleSet,
  mail: MailFacts,
): RecipientPlan['end'] {
  if (end.kind !== 'back-to-sender' || end.failure !== 'no-rule-matches') return end;
  const isTypo = (name: string): boolean =>
    mail.commands.has(name) && isTypoCommand(ruleSet.commands[name] ?? []);
  return referencedCommands(when).some(isTypo) ? { ...end, failure: 'mistyped-command' } : end;
}

function performForwarding(forwarding: Forwarding, reasons: Reason[]): PassResult {
  const { address, pass, mail, recipient } = forwarding;
  reasons.push(reason('step.forwarded', { address }));
  const result = performPass(pass, mail, recipient, reasons);
  if ('copy' in result) {
    const { decrypt, protection } = result.copy;
    const canDecrypt = recipient.isOurs || protection.encrypt !== null;
    const copy = { ...result.copy, deliverTo: address, protectFor: address, decrypt: decrypt && canDecrypt };
    return { copy };
  }
  return { end: { kind: 'hold', reason: `cannot be forwarded to ${address} as the rule says` } };
}

/** A message with neither sender nor author cannot be bounced. It is quarantined so that it is not lost. */
export function bounceOrQuarantine(
  mail: MailFacts,
  failure: FailureName,
  text: string,
): RecipientPlan['end'] {
  if (mail.sender === null && mail.author === null)
    return { kind: 'hold', reason: `${failure}, and there is no sender to return it to` };
  return { kind: 'back-to-sender', failure, text };
}

type PassResult = { copy: Copy } | { end: RecipientPlan['end'] };

/** Whether the pass sends an outgoing message to its own recipient as an archive copy, without changing it. */
function isJournalPass(
  { deliverTo, actions }: Pass,
  { zone }: MailFacts,
  recipient: RecipientFacts,
): boolean {
  if (deliverTo === undefined || addressKey(deliverTo) !== addressKey(recipient.address)) return false;
  const isOnlyTransport = (action: Action): boolean =>
    action.do === 'encrypt'
      ? action.methods.join() === 'tls'
      : ['nothing', 'route', 'scan'].includes(action.do);
  return getDirection(zone, recipient.isOurs) === 'outgoing' && actions.every(isOnlyTransport);
}

function performPass(pass: Pass, mail: MailFacts, recipient: RecipientFacts, reasons: Reason[]): PassResult {
  const findAction = <Name extends Action['do']>(name: Name): Extract<Action, { do: Name }> | undefined =>
    pass.actions.find((action): action is Extract<Action, { do: Name }> => action.do === name);
  const hold = findAction('hold');
  if (hold) return { end: { kind: 'hold', reason: hold.reason ?? 'held by rule', byRule: true } };
  if (findAction('delete')) return { end: { kind: 'deleted' } };
  const bounce = findAction('backToSender');
  if (bounce) return { end: bounceOrQuarantine(mail, 'no-rule-matches', bounce.text ?? '') };
  const isJournal = isJournalPass(pass, mail, recipient);
  const deliverTo = isJournal ? recipient.address : (pass.deliverTo ?? recipient.address);
  const headerEdits = pass.actions.flatMap(toHeaderEdits);
  const route = () => chooseRoute(findAction('route')?.via, pass.deliverTo, recipient, reasons);
  if (findAction('nothing')) {
    reasons.push(reason('step.unchanged'));
    const unchanged = { untouched: true, decrypt: false, verify: null, protection: UNPROTECTED, headerEdits };
    return { copy: { deliverTo, ...unchanged, ...(isJournal && { isJournal }), ...route() } };
  }
  const encryption = chooseEncryption(pass, mail, recipient, reasons);
  if ('failureAction' in encryption) return { end: missingKeyDisposition(encryption, mail) };
  const files = chooseAttachmentHandling(
    findAction('linkFiles'),
    encryption.method,
    mail,
    recipient,
    deliverTo,
    reasons,
  );
  if ('failureAction' in files) return { end: missingMailboxDisposition(files, mail) };
  const sign = dropUntrustedSigning(findAction('sign'), encryption.method, mail, recipient, reasons);
  const signature = chooseSignature(sign, contentEncryption(encryption.method), mail, recipient, reasons);
  if ('end' in signature) return signature;
  const { form } = recipient;
  if (form?.signForm && signature.method) reasons.push(reason(`step.profileSignature.${form.signForm}`));
  if (form?.headers && encryption.method && encryption.method !== 'tls')
    reasons.push(reason('step.profileHidesSubject'));
  const verify = findAction('verify');
  if (verify?.removeSignature && mail.zone === 'outside') reasons.push(reason('step.removesSignature'));
  const attachKeys = findAction('attachKeys');
  const expiresAfterDays =
    encryption.method === 'webmail' ? findAction('encrypt')?.expiresAfterDays : undefined;
  if (mail.isCalendar && (contentEncryption(encryption.method) ?? signature.method) !== null)
    reasons.push(reason('step.meetingWarning'));
  return {
    copy: {
      deliverTo,
      untouched: false,
      ...(isJournal && encryption.method === 'tls' && { untouched: true, isJournal }),
      decrypt: findAction('decrypt') !== undefined,
      verify: verify
        ? {
            tagSubject: verify.tagSubject,
            ...(verify.inBody && { inBody: verify.inBody }),
            ...(verify.removeSignature && { removeSignature: true }),
          }
        : null,
      protection: {
        sign: signature.method,
        signForm: form?.signForm ?? findAction('sign')?.form ?? 'clear',
        ...(signature.signsNotification && { signsNotification: signature.signsNotification }),
        ...(signature.signer && { signer: signature.signer }),
        ...(signature.lacksSignature && { lacksSignature: true }),
        ...(signature.timeStamp && { timeStamp: signature.timeStamp }),
        ...(signature.signAs && { signAs: signature.signAs }),
        encrypt: encryption.method,
        ...(encryption.tlsLevel && { tlsLevel: encryption.tlsLevel }),
        ...(encryption.preferred && { preferred: encryption.preferred }),
        headers: form?.headers ?? findAction('encrypt')?.headers ?? 'copied',
        ...(encryption.toClient && { toClient: true }),
        ...(encryption.signIn && { signIn: encryption.signIn }),
      },
      headerEdits,
      ...(expiresAfterDays && { expiresAfterDays }),
      ...(files.isLinked && { linksFiles: true }),
      ...(files.signIn && { filesSignIn: files.signIn }),
      ...(attachKeys && { keys: attachKeys.kinds }),
      ...route(),
    },
  };
}

/** The end of a message that only an SMS code would open. */
function missingSmsDisposition(
  obstacle: SmsUnavailableReason,
  otherwise: 'back-to-sender' | 'hold',
  waitsFor: readonly Method[],
  mail: MailFacts,
): RecipientPlan['end'] {
  if (obstacle === 'directory-pending') return { kind: 'hold', reason: USER_UNKNOWN };
  const failure = SMS_FAILURES[obstacle];
  return otherwise === 'hold'
    ? { kind: 'hold', reason: failure, waitsFor }
    : bounceOrQuarantine(mail, failure, '');
}

function missingMailboxDisposition(
  { failureAction, smsObstacle }: Extract<AttachmentChoice, { failureAction: unknown }>,
  mail: MailFacts,
): RecipientPlan['end'] {
  if (smsObstacle) return missingSmsDisposition(smsObstacle, failureAction, ['webmail'], mail);
  if (failureAction === 'back-to-sender') return bounceOrQuarantine(mail, 'message-too-large', '');
  return { kind: 'hold', reason: 'its files are too large, and cannot go by webmail' };
}

type SignatureChoice = { method: SignMethod | null } & Pick<
  Protection,
  'timeStamp' | 'signAs' | 'signsNotification' | 'signer' | 'lacksSignature'
>;

function missingKeyDisposition(
  { failureAction, waitsFor, toClient, smsObstacle }: Extract<EncryptionChoice, { failureAction: unknown }>,
  mail: MailFacts,
): RecipientPlan['end'] {
  if (smsObstacle) return missingSmsDisposition(smsObstacle, failureAction, waitsFor, mail);
  const missing = 'recipient-key-missing';
  const end = bounceOrQuarantine(mail, missing, '');
  if (failureAction === 'back-to-sender' && end.kind !== 'hold') return end;
  const quarantineReason = failureAction === 'back-to-sender' && end.kind === 'hold' ? end.reason : missing;
  return {
    kind: 'hold',
    reason: toClient ? quarantineReason.replace(missing, CLIENT_KEY_MISSING) : quarantineReason,
    waitsFor,
  };
}

const notSigned = (cause: Reason): Reason => reason('step.notSigned', { cause });

/** Drops a signature that the recipient's mail client would warn about, if the rule says so. */
function dropUntrustedSigning(
  action: Extract<Action, { do: 'sign' }> | undefined,
  encryption: Method | null,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): Extract<Action, { do: 'sign' }> | undefined {
  if (!action?.onlyIfTrusted || mail.author === null) return action;
  if (encryption === 'smime' || encryption === 'openpgp') return action;
  const { method = 'smime', as = 'author' } = action;
  // The notification of a webmail message is from the author, whatever the message's From is.
  const { publicSigners } = encryption === 'webmail' ? mail : (mail.fromSigners ?? mail);
  if ((method === 'smime' && publicSigners?.includes(as)) || recipient.possible[method]) return action;
  reasons.push(notSigned(reason(`cause.untrustedSignature.${method}`)));
  return undefined;
}

/** A PDF does not preserve the sender's signature, and mail clients do not show one inside these encryption formats. */
function hidesClientSignature(encryption: Method | null, { clientSignature }: MailFacts): boolean {
  if (encryption === 'pdf') return true;
  if (encryption === 'openpgp') return clientSignature === 'smime' || clientSignature === 'inline-pgp';
  return encryption === 'smime' && clientSignature === 'openpgp';
}

function chooseSignature(
  action: Extract<Action, { do: 'sign' }> | undefined,
  encryption: Exclude<Method, 'tls'> | null,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): SignatureChoice | { end: RecipientPlan['end'] } {
  if (!action) return { method: null };
  if (encryption === 'webmail') {
    if (mail.author === null) {
      reasons.push(notSigned(mail.whyNotOurs));
      return { method: null };
    }
    const method = action.method ?? 'smime';
    const signer = signerNames(mail.author, action.as);
    reasons.push(reason('step.notificationSigned', { method: methodName(method), signer }));
    return { method: null, signsNotification: method, ...(action.as && { signAs: action.as }) };
  }
  if (mail.isSigned && !hidesClientSignature(encryption, mail)) {
    reasons.push(reason('step.alreadySigned'));
    return { method: null };
  }
  // Clients recognise OpenPGP only as the outermost layer, and a signature around ciphertext proves nothing about the text.
  if (mail.isOpenPgpMessage && encryption === null) {
    reasons.push(notSigned(reason('cause.openPgpEncrypted')));
    return { method: null };
  }
  // Only the connection proves that a message is from inside, and the gateway signs only for its own addresses.
  if (mail.zone !== 'inside' && mail.sender !== null) {
    reasons.push(notSigned(reason('cause.notFromInside')));
    return { end: bounceOrQuarantine(mail, 'sender-not-ours', '') };
  }
  // A message that an internal user merely passes on remains its original author's and is not signed.
  if (mail.author === null) {
    reasons.push(notSigned(mail.whyNotOurs));
    return { method: null };
  }
  const keyMethod = encryption === 'pdf' ? null : encryption;
  const method = keyMethod ?? action.method ?? 'smime';
  // The gateway's signature only stands in for the client's here, so the message must not bounce for lack of it.
  const isOptional = mail.isSigned && encryption !== 'pdf';
  if (isOptional && mail.authorLacksSeat && action.as === undefined) {
    reasons.push(notSigned(reason('cause.noSeat', { address: mail.author })));
    return { method: null };
  }
  const identity = chooseSigningIdentity(action, method, mail.author, mail);
  if (identity === null) {
    reasons.push(
      notSigned(reason('cause.mayNotSignAs', { author: mail.author, from: mail.mismatchedFrom ?? '' })),
    );
    const isMandatory = action.timeStamp === 'required' || recipient.exactProfile !== undefined;
    if (isMandatory && !isOptional) return { end: bounceOrQuarantine(mail, 'sender-key-missing', '') };
    return {
      method: null,
      // An invitation to choose a password is from the author.
      ...(encryption === 'pdf' && { signsNotification: method, ...(action.as && { signAs: action.as }) }),
      ...(!action.onlyIfTrusted && { lacksSignature: true }),
    };
  }
  const code = encryption === 'pdf' ? 'step.coverSigned' : 'step.signed';
  const signer = signerNames(identity.signer ?? mail.author, identity.signAs);
  reasons.push(reason(code, { method: methodName(method), signer }));
  const chosen = { method, ...identity };
  if (action.timeStamp === undefined) return chosen;
  if (method === 'openpgp') {
    reasons.push(reason('step.timestampUnsupported'));
    return chosen;
  }
  reasons.push(reason(`step.timestamp.${action.timeStamp}`));
  return { ...chosen, timeStamp: action.timeStamp };
}

/** Null if every signature would name someone other than From, which mail clients report as a forgery. */
function chooseSigningIdentity(
  { as: signAs, onlyIfTrusted }: Extract<Action, { do: 'sign' }>,
  method: SignMethod,
  author: string,
  { mismatchedFrom, fromSigners, publicSigners }: MailFacts,
): Pick<Protection, 'signer' | 'signAs'> | null {
  const signer = mismatchedFrom === undefined ? author : fromSigners?.[method];
  if (signer !== undefined) return { ...(signer !== author && { signer }), ...(signAs && { signAs }) };
  // A domain signature names no user.
  if (signAs === undefined || getDomain(addressKey(mismatchedFrom ?? '')) !== getDomain(addressKey(author)))
    return null;
  const isAcceptable = signAs === 'domain' || !onlyIfTrusted || publicSigners?.includes('domain');
  return isAcceptable ? { signAs: 'domain' } : null;
}

/** Names both candidates, because the author's keys are not looked up until they are needed. */
function signerNames(author: string, signAs: DomainSigningMode | undefined): string {
  const domain = getDomain(author);
  if (signAs === undefined) return author;
  return signAs === 'domain' ? domain : `${author} / ${domain}`;
}

/**
 * Plans one pass of a rule: the copy that its actions produce, or why there is none. Pure, except that `reasons` collects the
 * steps for the trace.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { type Action, type Pass, toHeaderEdits } from '../actions.ts';
import {
  getDirection,
  type MailFacts,
  type Method,
  type RecipientFacts,
  type SmsUnavailableReason,
} from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import type { ActionByName } from '../rules/rule-actions.ts';
import { chooseEncryption, type Encryption, type EncryptionFailure } from '../steps/encryption.ts';
import { type AttachmentChoice, chooseAttachmentHandling } from '../steps/large-files.ts';
import { chooseRoute } from '../steps/route.ts';
import {
  bounceOrQuarantine,
  type Copy,
  contentEncryption,
  type Protection,
  type RecipientPlan,
  UNPROTECTED,
} from './plan.ts';
import { planSignature, type Signature } from './plan-signature.ts';
import {
  CLIENT_KEY_MISSING,
  HELD_BY_RULE,
  RECIPIENT_KEY_MISSING,
  SMS_FAILURES,
  USER_UNKNOWN,
} from './quarantine-reason.ts';

export type PassResult = { readonly copy: Copy } | Pick<RecipientPlan, 'end'>;

export function planPass(
  pass: Pass,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): PassResult {
  const end = findTerminalDisposition(pass, mail);
  if (end) return { end };
  if (findAction(pass, 'nothing')) return { copy: planUnchangedCopy(pass, mail, recipient, reasons) };
  return planProtectedCopy(pass, mail, recipient, reasons);
}

const findAction = <Name extends Action['do']>(
  { actions }: Pass,
  name: Name,
): ActionByName<Name> | undefined =>
  actions.find((action): action is ActionByName<Name> => action.do === name);

function findTerminalDisposition(pass: Pass, mail: MailFacts): RecipientPlan['end'] | undefined {
  const hold = findAction(pass, 'hold');
  if (hold) return { kind: 'hold', reason: hold.reason ?? HELD_BY_RULE, byRule: true };
  if (findAction(pass, 'delete')) return { kind: 'deleted' };
  const bounce = findAction(pass, 'backToSender');
  return bounce && bounceOrQuarantine(mail, 'no-rule-matches', bounce.text ?? '');
}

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

function planUnchangedCopy(pass: Pass, mail: MailFacts, recipient: RecipientFacts, reasons: Reason[]): Copy {
  const isJournal = isJournalPass(pass, mail, recipient);
  reasons.push(reason('step.unchanged'));
  return {
    deliverTo: isJournal ? recipient.address : (pass.deliverTo ?? recipient.address),
    untouched: true,
    decrypt: false,
    verify: null,
    protection: UNPROTECTED,
    headerEdits: pass.actions.flatMap(toHeaderEdits),
    isJournal: isJournal || undefined,
    route: chooseRoute(findAction(pass, 'route')?.via, pass.deliverTo, recipient, reasons),
  };
}

/** The encryption comes first, because the attachments and the signature depend on its method. */
function planProtectedCopy(
  pass: Pass,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): PassResult {
  const isJournal = isJournalPass(pass, mail, recipient);
  const deliverTo = isJournal ? recipient.address : (pass.deliverTo ?? recipient.address);
  const encryption = chooseEncryption(pass, mail, recipient, reasons);
  if ('failureAction' in encryption) return { end: missingKeyDisposition(encryption, mail) };
  const { method } = encryption;
  const { choice: files, reasons: fileReasons } = chooseAttachmentHandling(findAction(pass, 'linkFiles'), {
    encryption: method,
    mail,
    recipient,
    deliverTo,
  });
  reasons.push(...fileReasons);
  if ('failureAction' in files) return { end: missingMailboxDisposition(files, mail) };
  const signature = planSignature(findAction(pass, 'sign'), method, mail, recipient, reasons);
  if ('end' in signature) return signature;
  const protection = combineProtection(pass, encryption, signature, recipient, reasons);
  const verify = planVerification(findAction(pass, 'verify'), mail, reasons);
  if (mail.isCalendar && (contentEncryption(method) ?? signature.method) !== null)
    reasons.push(reason('step.meetingWarning'));
  const isUntouched = isJournal && method === 'tls';
  const copy: Copy = {
    deliverTo,
    untouched: isUntouched,
    isJournal: isUntouched || undefined,
    decrypt: findAction(pass, 'decrypt') !== undefined,
    verify,
    protection,
    headerEdits: pass.actions.flatMap(toHeaderEdits),
    expiresAfterDays: method === 'webmail' ? findAction(pass, 'encrypt')?.expiresAfterDays : undefined,
    linksFiles: files.isLinked || undefined,
    filesSignIn: files.signIn,
    keys: findAction(pass, 'attachKeys')?.kinds,
    route: chooseRoute(findAction(pass, 'route')?.via, pass.deliverTo, recipient, reasons),
  };
  return { copy };
}

/** The message format that an operator chose for the recipient takes precedence over the rule's. */
function combineProtection(
  pass: Pass,
  encryption: Encryption,
  signature: Signature,
  { form }: RecipientFacts,
  reasons: Reason[],
): Protection {
  if (form?.signForm && signature.method) reasons.push(reason(`step.profileSignature.${form.signForm}`));
  if (form?.headers && contentEncryption(encryption.method)) reasons.push(reason('step.profileHidesSubject'));
  return {
    sign: signature.method,
    signForm: form?.signForm ?? findAction(pass, 'sign')?.form ?? 'clear',
    signsNotification: signature.signsNotification,
    signer: signature.signer,
    lacksSignature: signature.lacksSignature,
    timeStamp: signature.timeStamp,
    signAs: signature.signAs,
    encrypt: encryption.method,
    tlsLevel: encryption.tlsLevel,
    preferred: encryption.preferred,
    headers: form?.headers ?? findAction(pass, 'encrypt')?.headers ?? 'copied',
    toClient: encryption.toClient || undefined,
    signIn: encryption.signIn,
  };
}

function planVerification(
  action: ActionByName<'verify'> | undefined,
  mail: MailFacts,
  reasons: Reason[],
): Copy['verify'] {
  if (!action) return null;
  const { tagSubject, inBody, removeSignature } = action;
  if (removeSignature && mail.zone === 'outside') reasons.push(reason('step.removesSignature'));
  return { tagSubject, inBody, removeSignature: removeSignature || undefined };
}

function missingKeyDisposition(
  { failureAction, waitsFor, toClient, smsObstacle }: EncryptionFailure,
  mail: MailFacts,
): RecipientPlan['end'] {
  if (smsObstacle) return missingSmsDisposition(smsObstacle, failureAction, waitsFor, mail);
  const bounce =
    failureAction === 'back-to-sender' ? bounceOrQuarantine(mail, RECIPIENT_KEY_MISSING, '') : null;
  if (bounce && bounce.kind !== 'hold') return bounce;
  const quarantineReason = bounce?.reason ?? RECIPIENT_KEY_MISSING;
  return {
    kind: 'hold',
    reason: toClient ? quarantineReason.replace(RECIPIENT_KEY_MISSING, CLIENT_KEY_MISSING) : quarantineReason,
    waitsFor,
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

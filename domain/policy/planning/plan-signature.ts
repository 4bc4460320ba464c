/**
 * Decides whether a copy is signed, by which method and in whose name. Pure, except that `reasons` collects the steps
 * for the trace.
 */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import type { MailFacts, Method, RecipientFacts, SignMethod } from '../facts.ts';
import { methodName, type Reason, reason } from '../reasons.ts';
import type { ActionByName } from '../rules/rule-actions.ts';
import {
  bounceOrQuarantine,
  contentEncryption,
  type DomainSigningMode,
  type Protection,
  type RecipientPlan,
} from './plan.ts';

type SignAction = ActionByName<'sign'>;

export interface Signature
  extends Pick<Protection, 'timeStamp' | 'signAs' | 'signsNotification' | 'signer' | 'lacksSignature'> {
  readonly method: SignMethod | null;
}

type SignatureChoice = Signature | Pick<RecipientPlan, 'end'>;

const UNSIGNED: Signature = { method: null };

const notSigned = (cause: Reason): Reason => reason('step.notSigned', { cause });

export function planSignature(
  action: SignAction | undefined,
  encryption: Method | null,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): SignatureChoice {
  if (!action) return UNSIGNED;
  if (wouldCauseWarning(action, encryption, mail, recipient)) {
    reasons.push(notSigned(reason(`cause.untrustedSignature.${action.method ?? 'smime'}`)));
    return UNSIGNED;
  }
  const messageEncryption = contentEncryption(encryption);
  if (messageEncryption === 'webmail') return signNotification(action, mail, reasons);
  if (mail.isSigned && !hidesClientSignature(messageEncryption, mail)) {
    reasons.push(reason('step.alreadySigned'));
    return UNSIGNED;
  }
  // Clients recognise OpenPGP only as the outermost layer, and a signature around ciphertext proves nothing about the text.
  if (mail.isOpenPgpMessage && messageEncryption === null) {
    reasons.push(notSigned(reason('cause.openPgpEncrypted')));
    return UNSIGNED;
  }
  // Only the connection proves that a message is from inside, and the gateway signs only for its own addresses.
  if (mail.zone !== 'inside' && mail.sender !== null) {
    reasons.push(notSigned(reason('cause.notFromInside')));
    return { end: bounceOrQuarantine(mail, 'sender-not-ours', '') };
  }
  return signMessage(action, messageEncryption, mail, recipient, reasons);
}

/** Whether the rule avoids signatures that the recipient's mail client would warn about, and this is one. */
function wouldCauseWarning(
  { onlyIfTrusted, method = 'smime', as: signAs }: SignAction,
  encryption: Method | null,
  mail: MailFacts,
  recipient: RecipientFacts,
): boolean {
  if (!onlyIfTrusted || mail.author === null) return false;
  if (encryption === 'smime' || encryption === 'openpgp') return false;
  // The notification of a webmail message is from the author, whatever the message's From is.
  const { publicSigners } = encryption === 'webmail' ? mail : (mail.fromSigners ?? mail);
  const isPubliclyTrusted = method === 'smime' && publicSigners?.includes(signAs ?? 'author');
  return !isPubliclyTrusted && !recipient.possible[method];
}

/** A PDF does not preserve the sender's signature, and mail clients do not show one inside these encryption formats. */
function hidesClientSignature(encryption: Method | null, { clientSignature }: MailFacts): boolean {
  if (encryption === 'pdf') return true;
  if (encryption === 'openpgp') return clientSignature === 'smime' || clientSignature === 'inline-pgp';
  return encryption === 'smime' && clientSignature === 'openpgp';
}

function signNotification(action: SignAction, mail: MailFacts, reasons: Reason[]): Signature {
  if (mail.author === null) {
    reasons.push(notSigned(mail.whyNotOurs));
    return UNSIGNED;
  }
  const method = action.method ?? 'smime';
  const signer = signerNames(mail.author, action.as);
  reasons.push(reason('step.notificationSigned', { method: methodName(method), signer }));
  return { method: null, signsNotification: method, signAs: action.as };
}

function signMessage(
  action: SignAction,
  encryption: SignMethod | 'pdf' | null,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): SignatureChoice {
  // A message that an internal user merely passes on remains its original author's and is not signed.
  if (mail.author === null) {
    reasons.push(notSigned(mail.whyNotOurs));
    return UNSIGNED;
  }
  const isPdf = encryption === 'pdf';
  const method = (isPdf ? null : encryption) ?? action.method ?? 'smime';
  // The gateway's signature only stands in for the client's here, so the message must not bounce for lack of it.
  const isOptional = mail.isSigned && !isPdf;
  if (isOptional && mail.authorLacksSeat && action.as === undefined) {
    reasons.push(notSigned(reason('cause.noSeat', { address: mail.author })));
    return UNSIGNED;
  }
  const identity = chooseSigningIdentity(action, method, mail.author, mail);
  if (identity === null) {
    reasons.push(
      notSigned(reason('cause.mayNotSignAs', { author: mail.author, from: mail.mismatchedFrom ?? '' })),
    );
    const isMandatory = action.timeStamp === 'required' || recipient.exactProfile !== undefined;
    if (isMandatory && !isOptional) return { end: bounceOrQuarantine(mail, 'sender-key-missing', '') };
    const unsigned: Signature = { method: null, lacksSignature: action.onlyIfTrusted ? undefined : true };
    // An invitation to choose a password is from the author.
    return isPdf ? { ...unsigned, signsNotification: method, signAs: action.as } : unsigned;
  }
  const signer = signerNames(identity.signer ?? mail.author, identity.signAs);
  reasons.push(reason(isPdf ? 'step.coverSigned' : 'step.signed', { method: methodName(method), signer }));
  return { method, ...identity, timeStamp: chooseTimeStamp(action, method, reasons) };
}

function chooseTimeStamp(
  { timeStamp }: SignAction,
  method: SignMethod,
  reasons: Reason[],
): Signature['timeStamp'] {
  if (timeStamp === undefined) return undefined;
  if (method === 'openpgp') {
    reasons.push(reason('step.timestampUnsupported'));
    return undefined;
  }
  reasons.push(reason(`step.timestamp.${timeStamp}`));
  return timeStamp;
}

/** Null if every signature would name someone other than From, which mail clients report as a forgery. */
function chooseSigningIdentity(
  { as: signAs, onlyIfTrusted }: SignAction,
  method: SignMethod,
  author: string,
  { mismatchedFrom, fromSigners, publicSigners }: MailFacts,
): Pick<Protection, 'signer' | 'signAs'> | null {
  const signer = mismatchedFrom === undefined ? author : fromSigners?.[method];
  if (signer !== undefined) return { signer: signer === author ? undefined : signer, signAs };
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

/** A mobile number in the subject belongs to the only address in To, and is stored unless one is already known. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { ClassifiedMail, PlannedMail } from '#domain/mail/stages.ts';
import { type NumberOutcome, parseSubjectNumber } from '#domain/partners/sms/subject-command.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { findOnlyAddressee, isOnlyAddressee } from './password-reset.ts';

type Facts = Pick<FactsResponse, 'numberRules' | 'recipients'>;
type Command = { readonly kind: 'number'; readonly recipient: string; readonly number: string };

/** Defers the message (node/mail/workers/fault.ts). */
class NumberNotStoredError extends Error {
  readonly code = 'unavailable';
}

/** Returns null if there is no command for the recipients of this envelope. Only internal senders can give one. */
function parseNumberCommand(message: ClassifiedMail, { numberRules }: Facts): Command | NumberOutcome | null {
  if (!numberRules || message.facts.author === null || message.wordsGiven.length === 0) return null;
  const parsed = parseSubjectNumber(message.facts.subject, numberRules);
  const external = message.header.envelope.recipients.filter(
    ({ address }) => !message.recipientFacts.get(address)?.isOurs,
  );
  if (parsed === null || external.length === 0) return null;
  if (findOnlyAddressee(message) === null) return { kind: 'ambiguous' };
  const recipient = external.find(({ address }) => isOnlyAddressee(message, address))?.address;
  if (recipient === undefined) return null;
  return parsed.kind === 'number' ? { ...parsed, recipient } : parsed;
}

const findRecipient = ({ recipients }: Facts, { recipient }: Command) =>
  recipients.find(({ address }) => address === recipient);

function conflictsWithOtherSenders(facts: Facts, command: Command): boolean {
  const { numberFromOtherSenders = command.number } = findRecipient(facts, command) ?? {};
  return numberFromOtherSenders !== command.number;
}

/** Makes the rules treat SMS as possible for the recipient whose number is in the subject. */
export function withSubjectNumber(message: ClassifiedMail, facts: Facts): ClassifiedMail {
  const command = parseNumberCommand(message, facts);
  if (command?.kind !== 'number' || conflictsWithOtherSenders(facts, command)) return message;
  const recipientFacts = new Map(message.recipientFacts);
  for (const [address, recipient] of message.recipientFacts)
    if (recipient.sms === 'no-number' && addressKey(address) === addressKey(command.recipient))
      recipientFacts.set(address, { ...recipient, sms: 'possible' });
  return { ...message, recipientFacts };
}

/** Returns the outcome to report to the sender, or null. Throws if the plan needs a number that cannot be stored now. */
export async function storeSubjectNumber(
  message: PlannedMail,
  facts: Facts,
  callMain: CallMain,
): Promise<NumberOutcome | null> {
  const command = parseNumberCommand(message, facts);
  if (command?.kind !== 'number') return command;
  const { recipient, number } = command;
  const { copies = [] } = message.plans.find((plan) => plan.recipient === recipient) ?? {};
  // A quarantined message gets here again when it is released.
  if (copies.length === 0 && !conflictsWithOtherSenders(facts, command)) return null;
  const { spoolId } = message.header;
  const outcome = await callMain('recordPhoneNumber', {
    spoolId,
    sender: message.facts.author ?? '',
    recipient,
    number,
  });
  const isNeeded = copies.some(({ protection, filesSignIn }) =>
    [protection.signIn, filesSignIn].some((methods) => methods?.includes('sms')),
  );
  // Another sender has just stored a different number, so the message must be planned again.
  const lostRace = outcome?.kind === 'kept' && findRecipient(facts, command)?.sms === 'no-number';
  if ((outcome?.kind === 'unavailable' || lostRace) && isNeeded)
    throw new NumberNotStoredError("the recipient's mobile number cannot be saved at the moment");
  return outcome;
}

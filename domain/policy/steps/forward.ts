/**
 * Adapts a pass (the actions of a rule that produce one copy) to each address that it forwards the message to. Pure.
 *
 * An internal address receives the message in the form it has behind the gateway. An external address receives it
 * protected as the pass specifies, with that address's own keys. Content that the gateway decrypted is never forwarded
 * to it unencrypted.
 */

import type { Action, Pass } from '../actions.ts';
import type { MailFacts, RecipientFacts } from '../facts.ts';
import { reason } from '../reasons.ts';
import { canonicalAddresses } from './referenced-addresses.ts';

export interface Forwarding {
  readonly address: string;
  readonly pass: Pass;
  readonly mail: MailFacts;
  readonly recipient: RecipientFacts;
}

const UNKNOWN_ADDRESS = reason('cause.unknownAddress');
const NO_PASSWORD = reason('cause.forwardedNoPassword');
const NO_TLS = { level: null, cause: reason('cause.tls.redirected') };

/** A forwarding target has no webmail mailbox for linked attachments. */
const appliesToTargets = ({ do: name }: Action): boolean => name !== 'linkFiles';
const isNotProtectionAction = ({ do: name }: Action): boolean => name !== 'sign' && name !== 'encrypt';

/**
 * `organisation` is the one whose rules apply. An address of another organisation on this gateway counts as external,
 * even for incoming mail.
 */
export function planForwardings(
  pass: Pass,
  mail: MailFacts,
  { organisation, isPartlyEncrypted }: Pick<RecipientFacts, 'organisation' | 'isPartlyEncrypted'>,
  factsByAddress: ReadonlyMap<string, RecipientFacts> | undefined,
): Forwarding[] {
  const action = pass.actions.find((candidate) => candidate.do === 'forward');
  // Encryption to a mail client's key also applies to anyone who receives the message in the recipient's place.
  const encryptsToClient =
    mail.zone === 'outside' ||
    pass.actions.some((candidate) => candidate.do === 'encrypt' && candidate.to === 'client');
  const decrypts = pass.actions.some((candidate) => candidate.do === 'decrypt');
  const { deliverTo: _, ...rest } = pass;
  const applicable = pass.actions.filter(appliesToTargets);
  return canonicalAddresses(action?.to ?? []).map((address) => {
    const recipient = toTargetFacts(address, factsByAddress?.get(address), organisation);
    const needsProtection = !recipient.isOurs || encryptsToClient;
    return {
      address,
      pass: { ...rest, actions: needsProtection ? applicable : applicable.filter(isNotProtectionAction) },
      mail: decrypts || isPartlyEncrypted ? { ...mail, isEncrypted: false } : mail,
      recipient,
    };
  });
}

/** A forwarded message can be encrypted only with the target's own keys: not as a PDF, in webmail or by TLS. */
function toTargetFacts(
  address: string,
  known: RecipientFacts | undefined,
  organisation: RecipientFacts['organisation'],
): RecipientFacts {
  return {
    address,
    enrolled: false,
    ...known,
    isOurs: known?.isOurs === true && known.organisation === organisation,
    possible: { smime: false, openpgp: false, ...known?.possible, pdf: false, webmail: false },
    impossibleBecause: {
      smime: UNKNOWN_ADDRESS,
      openpgp: UNKNOWN_ADDRESS,
      ...known?.impossibleBecause,
      pdf: NO_PASSWORD,
      webmail: NO_PASSWORD,
    },
    hasPdfPassword: false,
    tls: NO_TLS,
  };
}
